package verify

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/poll"
)

const (
	// runLabel has the ID of the run that a namespace belongs to.
	runLabel = "bastide/verify"
	// heartbeatAnnotation is a counter that a living run increases. It is no time, so the clocks of two runs need not
	// agree.
	heartbeatAnnotation = "bastide/verify-beat"
)

func (r *run) namespace() string { return "bastide-verify-" + r.id }

// createNamespace creates a namespace of this run.
func (r *run) createNamespace(ctx context.Context, name string, labels map[string]string) error {
	ctx = context.WithoutCancel(ctx) // after Ctrl-C, the namespace might otherwise appear after the clean-up
	labels[runLabel] = r.id
	if err := r.api.Post(ctx, kube.Namespaces.Path(),
		core.Namespace{ObjectMeta: meta.ObjectMeta{Name: name, Labels: labels}}); err != nil {
		return fmt.Errorf("the namespace %s was not created: %s", name, kube.Why(err))
	}
	// Pods need the default service account, and Kubernetes may take a while to create it.
	err := r.api.Post(ctx, kube.ServiceAccounts.In(name).Path(),
		core.ServiceAccount{ObjectMeta: meta.ObjectMeta{Name: "default"}})
	if apierrors.IsAlreadyExists(err) {
		return nil
	}
	return err
}

// sendHeartbeats increases the counter on this run's namespace until ctx ends, so that other runs do not remove it.
func (r *run) sendHeartbeats(ctx context.Context) {
	for n := 1; ; n++ {
		if poll.Sleep(ctx, r.pace.heartbeat) != nil {
			return
		}
		call, cancel := context.WithTimeout(ctx, r.pace.abandoned/4)
		note := map[string]map[string]map[string]string{"metadata": {"annotations": {heartbeatAnnotation: strconv.Itoa(n)}}}
		_ = r.api.Patch(call, kube.Namespaces.Named(r.namespace()), note) // after an error, the next heartbeat is enough
		cancel()
	}
}

// readHeartbeats reads the counters of the other runs that have namespaces, by their ID.
func (r *run) readHeartbeats(ctx context.Context) (map[string]string, error) {
	all, err := r.api.List[core.Namespace](ctx, kube.WithLabels(runLabel))
	out := map[string]string{}
	for _, n := range all {
		if id := n.Labels[runLabel]; id != r.id && n.DeletionTimestamp == nil && belongsToRun(n.Name, id) {
			out[id] += n.Annotations[heartbeatAnnotation]
		}
	}
	return out, err
}

// belongsToRun says whether a run can have created a namespace. The label alone is no reason to delete one.
func belongsToRun(namespace, id string) bool {
	first := "bastide-verify-" + id
	return slices.Contains([]string{first, first + "-a", first + "-b"}, namespace)
}

// removeAbandoned removes what killed runs have left. A run counts as killed if its counter does not change for some
// time.
func (r *run) removeAbandoned(ctx context.Context) error {
	quiet, err := r.readHeartbeats(ctx)
	for end := time.Now().Add(r.pace.abandoned); err == nil && len(quiet) > 0; {
		if poll.Sleep(ctx, r.pace.heartbeat) != nil {
			return nil
		}
		last := time.Now().After(end) // the reading that decides begins after the time is over
		var now map[string]string
		now, err = r.readHeartbeats(ctx)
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

// remove deletes what a run has created, and waits for the end of its pods and its volume. It deletes the pods
// before the namespaces, because only the namespaces tell the next run that pods may be left in those of tenants.
func (r *run) remove(ctx context.Context, id string) error {
	first := "bastide-verify-" + id
	ofRun := kube.WithLabels(runLabel + "=" + id)
	pods := func() ([]core.Pod, error) {
		all, err := r.api.List[core.Pod](ctx, ofRun)
		return slices.DeleteFunc(all, func(p core.Pod) bool {
			return !belongsToRun(p.Namespace, id) && !strings.HasPrefix(p.Name, first+"-")
		}), err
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
				err = errors.Join(err, r.api.Delete(ctx, kube.Pods.In(p.Namespace).Named(p.Name)))
			}
		}
		return err == nil && len(left) == 0
	})
	if err != nil {
		return err
	}
	all, err := r.api.List[core.Namespace](ctx, ofRun)
	for _, n := range all {
		if belongsToRun(n.Name, id) && n.DeletionTimestamp == nil {
			err = errors.Join(err, r.api.Delete(ctx, kube.Namespaces.Named(n.Name)))
		}
	}
	switch {
	case err != nil:
		return err
	case !gone:
		return fmt.Errorf("the pod %s/%s is deleted, and has not ended on %s", left[0].Namespace, left[0].Name,
			left[0].Spec.NodeName)
	case claim != nil:
		return r.removeVolume(ctx, claim)
	}
	return nil
}
