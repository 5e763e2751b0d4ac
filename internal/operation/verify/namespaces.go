package verify

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

const (
	// runLabel has the ID of the run that a namespace belongs to.
	runLabel = "bastide/verify"
	// beatNote changes while that run lives. Other runs watch it by their own clock.
	beatNote   = "bastide/verify-beat"
	namespaces = "/api/v1/namespaces"
)

func (r *run) namespace() string { return "bastide-verify-" + r.id }

// open creates a namespace of this run.
func (r *run) open(ctx context.Context, name string, labels map[string]string) error {
	ctx = context.WithoutCancel(ctx) // or it might appear after the removal
	labels[runLabel] = r.id
	if err := r.api.Post(ctx, namespaces, core.Namespace{ObjectMeta: meta.ObjectMeta{Name: name, Labels: labels}}); err != nil {
		return fmt.Errorf("the namespace %s was not created: %s", name, kube.Why(err))
	}
	// Pods need the account, and its controller may be slower.
	err := r.api.Post(ctx, in(name, "serviceaccounts"), core.ServiceAccount{ObjectMeta: meta.ObjectMeta{Name: "default"}})
	if apierrors.IsAlreadyExists(err) {
		return nil
	}
	return err
}

// beat shows that this run lives, until ctx ends.
func (r *run) beat(ctx context.Context) {
	for n := 1; ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-time.After(r.pace.beat):
		}
		call, cancel := context.WithTimeout(ctx, r.pace.dead/4)
		note := map[string]map[string]map[string]string{"metadata": {"annotations": {beatNote: strconv.Itoa(n)}}}
		_ = r.api.Patch(call, namespaces+"/"+r.namespace(), note) // the next one counts too
		cancel()
	}
}

// beats are the signs of life of the other runs that have namespaces, by their ID.
func (r *run) beats(ctx context.Context) (map[string]string, error) {
	all, err := kube.List[core.Namespace](ctx, r.api, namespaces, url.Values{"labelSelector": {runLabel}})
	out := map[string]string{}
	for _, n := range all {
		if id := n.Labels[runLabel]; id != r.id && n.DeletionTimestamp == nil && belongs(n.Name, id) {
			out[id] += n.Annotations[beatNote]
		}
	}
	return out, err
}

// belongs says whether a run can have created a namespace. The label alone is no reason to delete one.
func belongs(namespace, id string) bool {
	first := "bastide-verify-" + id
	return slices.Contains([]string{first, first + "-a", first + "-b"}, namespace)
}

// sweep removes what killed runs have left.
func (r *run) sweep(ctx context.Context) error {
	quiet, err := r.beats(ctx)
	for end := time.Now().Add(r.pace.dead); err == nil && len(quiet) > 0; {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(r.pace.beat):
		}
		last := time.Now().After(end) // the reading that decides begins after the time is over
		var now map[string]string
		now, err = r.beats(ctx)
		maps.DeleteFunc(quiet, func(id, beat string) bool { again, there := now[id]; return !there || again != beat })
		if last {
			break
		}
	}
	if err != nil {
		return err
	}
	for id := range quiet {
		r.notice("removing bastide-verify-" + id + ", which a killed run has left")
		err = errors.Join(err, r.remove(ctx, id))
	}
	return err
}

// remove deletes what a run has created, and waits for the end of its pods and its volume. The namespaces come after
// the pods, because they lead the next run to those in tenants' namespaces.
func (r *run) remove(ctx context.Context, id string) error {
	first, ofRun := "bastide-verify-"+id, url.Values{"labelSelector": {runLabel + "=" + id}}
	pods := func() ([]core.Pod, error) {
		all, err := kube.List[core.Pod](ctx, r.api, "/api/v1/pods", ofRun)
		return slices.DeleteFunc(all, func(p core.Pod) bool { return !belongs(p.Namespace, id) && !strings.HasPrefix(p.Name, first+"-") }), err
	}
	claim, err := r.settledClaim(ctx, first)
	if err != nil {
		return err
	}
	var left []core.Pod
	gone := r.poll(ctx, r.Wait, func() bool {
		left, err = pods()
		for _, p := range left {
			if p.DeletionTimestamp == nil {
				err = errors.Join(err, r.api.Delete(ctx, in(p.Namespace, "pods/"+p.Name)))
			}
		}
		return err == nil && len(left) == 0
	})
	if err != nil {
		return err
	}
	all, err := kube.List[core.Namespace](ctx, r.api, namespaces, ofRun)
	for _, n := range all {
		if belongs(n.Name, id) && n.DeletionTimestamp == nil {
			err = errors.Join(err, r.api.Delete(ctx, namespaces+"/"+n.Name))
		}
	}
	switch {
	case err != nil:
		return err
	case !gone:
		return fmt.Errorf("the pod %s/%s is deleted, and has not ended on %s", left[0].Namespace, left[0].Name, left[0].Spec.NodeName)
	case claim != nil:
		return r.removeVolume(ctx, claim)
	}
	return nil
}
