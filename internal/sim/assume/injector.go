package assume

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/kube"
)

// Injector adds the region's authority to the caBundle of each webhook, so that a sealed region can answer for a
// webhook whose key it does not have. No setting of the API server overrides a caBundle. bastide leaves that field to
// the program that has written it, so its plan stays empty.
type Injector struct {
	Book   *Book
	Client *kube.Client
	Log    func(line string)
}

const (
	injectorName  = "simulated-region-ca-injector"
	injectorPause = 250 * time.Millisecond // real time, because it waits for a real API server
)

// webhookOwner is a configuration of admission webhooks, an APIService, or a CustomResourceDefinition.
type webhookOwner struct {
	Metadata metav1.ObjectMeta
	Webhooks []struct {
		Name         string
		ClientConfig clientConfig
	}
	Spec struct {
		// of an APIService
		clientConfig
		InsecureSkipTLSVerify bool

		Conversion struct {
			Webhook struct{ ClientConfig clientConfig }
		}
	}
}

// Run works until the context ends. It does not wait until the API server is ready, because that may need a webhook.
func (in Injector) Run(ctx context.Context) {
	var running sync.WaitGroup
	for _, list := range []string{
		"/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
		"/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations",
		"/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
		apiServices,
	} {
		seen := func(o webhookOwner) {
			in.noteURLs(o)
			running.Go(func() { in.retry(ctx, func() error { return in.inject(ctx, list, o) }) })
		}
		running.Go(func() { in.retry(ctx, func() error { return kube.WatchItems(ctx, in.Client, list, seen) }) })
	}
	running.Wait()
}

func (in Injector) retry(ctx context.Context, try func() error) {
	for err := try(); err != nil; err = try() {
		select {
		case <-ctx.Done():
			return
		case <-time.After(injectorPause):
			in.Log(err.Error())
		}
	}
}

// noteURLs notes webhooks by their names, because any part of a URL can be a secret.
func (in Injector) noteURLs(o webhookOwner) {
	const notCalled = "its URL was not called, and "
	for _, w := range o.Webhooks {
		if w.ClientConfig.URL != "" {
			in.Book.note("the admission webhook "+w.Name, notCalled+allowedAll)
		}
	}
	if o.Spec.Conversion.Webhook.ClientConfig.URL != "" {
		in.Book.note("the conversion webhook of "+o.Metadata.Name, notCalled+changedVersion)
	}
}

func (in Injector) inject(ctx context.Context, list string, o webhookOwner) error {
	ours, err := Authority()
	if err != nil {
		return err
	}
	fields := map[string]string{}
	add := func(path string, to clientConfig) {
		if len(to.CABundle) > 0 && !bytes.Contains(to.CABundle, ours) {
			both := slices.Concat(to.CABundle, []byte("\n"), ours)
			fields[path+"/caBundle"] = base64.StdEncoding.EncodeToString(both)
		}
	}
	add("/spec", o.Spec.clientConfig)
	add("/spec/conversion/webhook/clientConfig", o.Spec.Conversion.Webhook.ClientConfig)
	for i, w := range o.Webhooks {
		add(fmt.Sprint("/webhooks/", i, "/clientConfig"), w.ClientConfig)
	}
	if len(fields) == 0 {
		return nil
	}
	fields["/metadata/resourceVersion"] = o.Metadata.ResourceVersion
	err = in.Client.ReplaceFields(ctx, list+"/"+o.Metadata.Name, injectorName, fields)
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) { // the watch brings what is newer
		return nil
	}
	return err
}
