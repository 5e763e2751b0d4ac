package twin

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/poll"
)

var errNoVerdict = errors.New("no new pod was judged by a scheduler")

// retry repeats a call while the API server is briefly away.
func retry(ctx context.Context, call func() error) error {
	return until(ctx, func() (bool, error) { return true, call() })
}

func ignoreGone(err error) error {
	if apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
		return nil
	}
	return err
}

func (c *Cluster) listPods(ctx context.Context, filters ...kube.Filter) (pods []core.Pod, err error) {
	err = retry(ctx, func() (err error) {
		pods, err = c.api.List[core.Pod](ctx, filters...)
		return err
	})
	return pods, err
}

func (c *Cluster) podsOn(ctx context.Context, node string) ([]core.Pod, error) {
	return c.listPods(ctx, kube.WithFields("spec.nodeName="+node))
}

// siblingsOf lists the pods that have the same controller as one.
func (c *Cluster) siblingsOf(ctx context.Context, p core.Pod) ([]core.Pod, error) {
	shared := maps.Clone(p.Labels) // only to keep the list short
	maps.DeleteFunc(shared, func(name, _ string) bool { return name != apps.DefaultDeploymentUniqueLabelKey })
	pods, err := c.listPods(ctx, kube.In(p.Namespace), kube.WithLabels(labels.Set(shared).String()))

	return slices.DeleteFunc(pods, func(other core.Pod) bool {
		owner := metav1.GetControllerOf(&other)
		return owner == nil || owner.UID != metav1.GetControllerOf(&p).UID || other.DeletionTimestamp != nil
	}), err
}

// deletePod frees a pod's room at once. It removes its finalizers too, because their controllers do not run on a twin.
func (c *Cluster) deletePod(ctx context.Context, p core.Pod) error {
	return retry(ctx, func() error {
		if len(p.Finalizers) > 0 {
			none := map[string]map[string][]string{"metadata": {"finalizers": nil}}
			if err := c.api.Patch(ctx, kube.Pods.In(p.Namespace).Named(p.Name), none); err != nil {
				return ignoreGone(err)
			}
		}
		return ignoreGone(c.api.DeletePodNow(ctx, p.Namespace, p.Name, p.UID))
	})
}

// bind gives a pod a node without asking the scheduler.
func (c *Cluster) bind(ctx context.Context, p core.Pod, node string) error {
	binding := core.Binding{Name: p.Name, UID: p.UID,
		Target: core.ObjectReference{Kind: "Node", Name: node}}
	return retry(ctx, func() error {
		return ignoreGone(c.api.Post(ctx, kube.Pods.In(p.Namespace).Named(p.Name)+"/binding", binding))
	})
}

func (c *Cluster) awaitPod(ctx context.Context, p core.Pod) (core.Pod, error) {
	return awaitScheduler(ctx, func() ([]core.Pod, error) {
		return c.listPods(ctx, kube.In(p.Namespace), kube.WithFields("metadata.name="+p.Name))
	})
}

// awaitScheduler returns the first pod that find lists, once that has a node or has stayed unschedulable.
func awaitScheduler(ctx context.Context, find func() ([]core.Pod, error)) (p core.Pod, _ error) {
	undecided := time.Now()
	pauses := poll.Pauses{Min: 20 * time.Millisecond, Max: lookEvery}
	err := pauses.Until(ctx, time.Minute, func(context.Context) (bool, error) {
		found, err := find()
		if len(found) > 0 {
			p = found[0]
		}

		switch {
		case p.Spec.NodeName != "":
			return true, nil
		case reason.NoNode(p) == "" || p.Status.NominatedNodeName != "":
			undecided = time.Now()
		case time.Since(undecided) >= finalAfter(p):
			return true, nil
		}
		return false, err
	}, func(time.Duration) error { return errNoVerdict })
	return p, err
}

// finalAfter returns how long a pod has to stay unschedulable. One with claims may wait for the storage driver.
func finalAfter(p core.Pod) time.Duration {
	if len(kube.ClaimsOf(&p)) > 0 {
		return quietStuck
	}
	return quietWhole
}
