// Package kube is the product's client of the Kubernetes API. It needs no more of
// client-go than its REST client: the typed one links every group of the API, which is a
// fifth of this program's size.
package kube

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"

	"bastide/internal/outcome/trace"
)

// Manager is the name under which Kubernetes remembers which fields bastide set.
const Manager = "bastide"

// client-go writes to standard error by itself. bastide prints its errors in its own words.
func init() { klog.SetLogger(klog.Logger{}) }

// Client asks one API server, or the load balancer in front of several.
type Client struct {
	rest  *rest.RESTClient
	limit time.Duration // of one request
	kinds sync.Map      // the resources of each group that was asked for

	reader       bool                     // see AsReader
	transport    http.RoundTripper        // for exec
	discoveries  singleflight.Group       // shares the calls that ask for the kinds of a group
	lists        map[place]func() listing // see Expect
	definitions  func() map[string]string // the versions of CustomResourceDefinitions; see Expect
	calls, tries chan struct{}            // hold one value for each call, or dry run, that is under way
}

// New makes a client of a server such as https://172.16.0.3:6443.
func New(server string, transport http.RoundTripper, limit time.Duration) (*Client, error) {
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, schema.GroupVersion{Version: "v1"}) // errors are objects of it
	config := rest.Config{Host: server, QPS: -1, WarningHandler: rest.NoWarnings{}}
	config.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	c, err := rest.UnversionedRESTClientForConfigAndClient(&config,
		&http.Client{Transport: trace.HTTP("kubernetes", shareConnection(transport))})
	return &Client{rest: c, limit: limit, transport: transport, calls: make(chan struct{}, AtOnce),
		tries: make(chan struct{}, triesAtOnce)}, err
}

// AtOnce is how many calls a client has under way; more wait for their turn. Dry runs load a small API
// server much more than reads do.
const (
	AtOnce      = 96 // an API server takes 100 on one connection
	triesAtOnce = 16
)

// enter waits until fewer calls are under way than the channel holds, and counts one more until leave is called.
func enter(ctx context.Context, places chan struct{}) (leave func()) {
	select {
	case places <- struct{}{}:
		return func() { <-places }
	case <-ctx.Done(): // the call fails with its error
		return func() {}
	}
}

// Within changes how long each request may take.
func (c *Client) Within(limit time.Duration) { c.limit = limit }

// Close ends the connections.
func (c *Client) Close() { c.rest.Client.CloseIdleConnections() }

// Get reads an object. It asks again when a connection breaks: the load balancer may not
// know yet that a server is down, and leads the next connection to another.
func (c *Client) Get(ctx context.Context, uri string, into any) error {
	return c.get(ctx, uri, "application/json, */*", into)
}

func (c *Client) get(ctx context.Context, uri, accept string, into any) error {
	var err error
	for range 3 {
		err = c.send(ctx, c.rest.Get().RequestURI(uri).SetHeader("Accept", accept), nil, into)
		if err == nil || Answer(err) != nil || errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return err
		}
	}
	return err
}

// Text reads what is not an object, such as metrics.
func (c *Client) Text(ctx context.Context, uri string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, c.limit)
	defer cancel()
	text, err := c.rest.Get().RequestURI(uri).MaxRetries(0).DoRaw(ctx)
	return string(text), err
}

// Patch merges a change into an object.
func (c *Client) Patch(ctx context.Context, uri string, change any) error {
	return c.PatchAs(ctx, Manager, uri, change)
}

// PatchAs is Patch for another manager of the fields than bastide itself.
func (c *Client) PatchAs(ctx context.Context, manager, uri string, change any) error {
	return c.send(ctx, c.rest.Patch(types.MergePatchType).RequestURI(uri).Param("fieldManager", manager), change, nil)
}

// ReplaceSpec sets the whole spec of an object, so it also removes the keys that a merge patch would keep.
func (c *Client) ReplaceSpec[Spec any](ctx context.Context, manager, uri string, spec Spec) error {
	type operation struct {
		Op    string `json:"op"`
		Path  string `json:"path"`
		Value Spec   `json:"value"`
	}
	request := c.rest.Patch(types.JSONPatchType).RequestURI(uri).Param("fieldManager", manager)
	return c.send(ctx, request, []operation{{Op: "add", Path: "/spec", Value: spec}}, nil)
}

// TryPatch answers what would come of a Patch, and stores nothing.
func (c *Client) TryPatch(ctx context.Context, uri string, change, into any) error {
	return c.send(ctx, c.rest.Patch(types.MergePatchType).RequestURI(uri).Param("dryRun", metav1.DryRunAll), change, into)
}

// Post creates an object.
func (c *Client) Post(ctx context.Context, uri string, object any) error {
	return c.send(ctx, c.rest.Post().RequestURI(uri).SetHeader("Content-Type", "application/json"), object, nil)
}

// Create creates an object and reads what came of it. With try, the server stores nothing.
func (c *Client) Create(ctx context.Context, uri string, try bool, object, into any) error {
	r := c.rest.Post().RequestURI(uri).SetHeader("Content-Type", "application/json")
	if try {
		r = r.Param("dryRun", metav1.DryRunAll)
	}
	return c.send(ctx, r, object, into)
}

// Could asks whether another user may create an object, without creating it.
func (c *Client) Could(ctx context.Context, user, uri string, object any) error {
	r := c.rest.Post().RequestURI(uri).Param("dryRun", "All").SetHeader("Content-Type", "application/json")
	return c.send(ctx, r.SetHeader("Impersonate-User", user).SetHeader("Impersonate-Group", "system:masters"), object, nil)
}

// Delete deletes an object. One that does not exist is deleted.
func (c *Client) Delete(ctx context.Context, uri string) error {
	err := c.send(ctx, c.rest.Delete().RequestURI(uri), nil, nil)
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// DeletePodNow deletes a pod without waiting for its kubelet. A later pod of the same name stays.
func (c *Client) DeletePodNow(ctx context.Context, namespace, name string, uid types.UID) error {
	return c.DeletePod(ctx, namespace, name, uid, 0)
}

// DeletePod gives a pod some seconds to end, or shortens the time of one that is deleted already. It asks no
// PodDisruptionBudget. A later pod of the same name stays.
func (c *Client) DeletePod(ctx context.Context, namespace, name string, uid types.UID, seconds int64) error {
	options := metav1.NewPreconditionDeleteOptions(string(uid))
	options.GracePeriodSeconds = &seconds
	r := c.rest.Delete().RequestURI(Pods.In(namespace).Named(name))
	return c.send(ctx, r.SetHeader("Content-Type", "application/json"), options, nil)
}

func (c *Client) send(ctx context.Context, r *rest.Request, body, into any) error {
	defer enter(ctx, c.calls)()
	ctx, cancel := context.WithTimeout(ctx, c.limit)
	defer cancel()
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return err
		}
		r = r.Body(text)
	}
	answer := r.MaxRetries(0).Do(ctx)
	if err := answer.Error(); err != nil { // in the server's words, which Raw leaves out
		return fmt.Errorf("the Kubernetes API at %s: %w", r.URL().Path, err)
	}
	if into == nil {
		return nil
	}
	if text, _ := answer.Raw(); unmarshal(text, into) != nil {
		return fmt.Errorf("the Kubernetes API at %s does not answer with JSON: %q", r.URL().Path, text[:min(len(text), 100)])
	}
	return nil
}

// unmarshal spares a type that reads JSON by itself two more passes over a large answer.
func unmarshal(text []byte, into any) error {
	if own, is := into.(json.Unmarshaler); is {
		return own.UnmarshalJSON(text)
	}
	return json.Unmarshal(text, into)
}

// Answer is how the API server explains an error; nil if the error is not its answer.
func Answer(err error) *metav1.Status {
	var told apierrors.APIStatus
	if !errors.As(err, &told) {
		return nil
	}
	status := told.Status()
	return &status
}

// Refused says that the API server would not accept the request later either.
func Refused(err error) bool {
	if AdmissionIsStarting(err) {
		return false
	}
	if told := Answer(err); told != nil && strings.Contains(told.Message, "failed to create typed patch object") {
		return true // a field that the kind does not have, or a value of the wrong type
	}
	return apierrors.IsBadRequest(err) || apierrors.IsForbidden(err) || apierrors.IsInvalid(err)
}

// AdmissionIsStarting reports whether an API server has answered 403 only because the caches of its admission plug-ins
// are not filled yet. That answer has no reason or cause of its own.
func AdmissionIsStarting(err error) bool {
	told := Answer(err)
	return told != nil && apierrors.IsForbidden(err) && strings.Contains(told.Message, "not yet ready to handle request")
}

// Why is the reason of an error in the API server's words, with the causes that it names.
func Why(err error) string {
	status := Answer(err)
	if status == nil {
		return err.Error()
	}
	words := []string{status.Message}
	if status.Details != nil {
		for _, cause := range status.Details.Causes {
			if !strings.Contains(status.Message, cause.Message) {
				words = append(words, cause.Message)
			}
		}
	}
	return strings.Join(words, " ")
}
