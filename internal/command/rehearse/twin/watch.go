package twin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"bastide/internal/kube"
)

// podWatch follows all pods. An informer would back off for up to a minute after an API server has restarted, and a
// whole drain fits into that time.
type podWatch struct {
	*Cluster
	gaps    *Gaps
	version string // from which it goes on; empty if it has to list again
}

// Watch notes the gaps of workloads until stop is called.
func (c *Cluster) Watch(ctx context.Context) (stop func() *Gaps, _ error) {
	w := &podWatch{Cluster: c, gaps: newGaps()}
	if err := until(ctx, func() (bool, error) { return true, w.list(ctx) }); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			if w.follow(ctx) != nil {
				time.Sleep(lookEvery / 2)
			}
		}
	})
	return func() *Gaps {
		cancel()
		running.Wait()
		return w.gaps
	}, nil
}

func (w *podWatch) list(ctx context.Context) error {
	var pods core.PodList
	if err := w.api.Get(ctx, kube.Pods.Path(), &pods); err != nil {
		return err
	}
	w.gaps.replace(pods.Items)
	w.version = pods.ResourceVersion
	return nil
}

// follow watches for a few seconds, because a server without power closes no connection.
func (w *podWatch) follow(ctx context.Context) error {
	if w.version == "" {
		return w.list(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, 8*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet,
		server+kube.Pods.Path()+"?watch=true&timeoutSeconds=4&resourceVersion="+w.version, nil)
	if err != nil {
		return err
	}
	resp, err := w.transport.RoundTrip(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode == http.StatusGone {
		w.version = ""
	}
	if resp.StatusCode != http.StatusOK {
		return errors.New(resp.Status)
	}
	return w.readEvents(json.NewDecoder(resp.Body))
}

func (w *podWatch) readEvents(stream *json.Decoder) error {
	for {
		var event metav1.WatchEvent
		if err := stream.Decode(&event); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		var p core.Pod
		if event.Type == string(watch.Error) || json.Unmarshal(event.Object.Raw, &p) != nil {
			w.version = ""
			return errors.New("the server has ended the watch")
		}
		w.gaps.observe(p, event.Type == string(watch.Deleted))
		w.version = p.ResourceVersion
	}
}
