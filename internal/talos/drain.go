package talos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
)

// Drain cordons a node and evicts its pods, as PodDisruptionBudgets allow. If that fails, the
// node takes pods again, if it did before.
func (c *Cluster) Drain(ctx context.Context, node string, say func(text string)) error {
	api, err := c.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	return c.drain(ctx, api, node, say)
}

func (c *Cluster) drain(ctx context.Context, api *kube.Client, node string, say func(text string)) error {
	k, there, err := readNode(ctx, api, node)
	if err != nil || !there {
		return err
	}
	if why := c.indispensable(k, EtcdHealth{}); why != "" {
		return outcome.Refuse(node+" was not removed", why, "add it to the file again")
	}
	return c.empty(ctx, api, k, say)
}

// empty does it, whatever comes next.
func (c *Cluster) empty(ctx context.Context, api *kube.Client, k KubernetesNode, say func(text string)) error {
	node := k.Name
	c.emptied.Store(node, true)
	if k.Schedulable {
		if err := cordon(ctx, api, node, true); err != nil {
			return err
		}
	}
	d := &draining{c: c, api: api, say: say, node: node, ready: k.Ready, refused: map[string]error{}}
	err := c.until(ctx, c.limits.Drain, d.look, d.expired)
	if err == nil {
		return nil
	}
	state := fmt.Sprintf("%s still takes no new pods; to undo that, run `bastide node uncordon %s %s`", node, c.path, shell.Word(node))
	if k.Schedulable || k.cordonedHere() {
		after, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.limits.Call)
		defer cancel()
		if cordon(after, api, node, false) == nil {
			state = node + " takes pods again"
		}
	}
	say(state)
	var told *outcome.Error
	if errors.As(err, &told) {
		told.Why = strings.TrimPrefix(told.Why+"; "+state, "; ")
	}
	return err
}

type draining struct {
	c       *Cluster
	api     *kube.Client
	say     func(text string)
	node    string
	ready   bool             // its kubelet reports, and will tell when a pod has ended
	refused map[string]error // pods that may not leave yet, and why
	left    []pod
	last    error
	again   time.Time // before which refused pods are not asked for once more
	empty   time.Time // since when no pod is left
}

// pause is how long a refused eviction waits, as in kubectl.
const pause = 5 * time.Second

func (d *draining) look(ctx context.Context) error {
	pods, err := evictable(ctx, d.api, d.node)
	if ctx.Err() != nil {
		return nil
	}
	if d.last = err; err != nil {
		d.say("Kubernetes API: " + err.Error())
		return nil
	}
	if _, alone, remedy := losses(pods); alone != "" {
		return outcome.Fail(d.node+" was not emptied", alone, remedy+"; then run `bastide up` again")
	}
	// Without a kubelet nobody reports the end of a pod. It ends with the machine, which is next.
	d.left = slices.DeleteFunc(pods, func(p pod) bool { return p.DeletionTimestamp != nil && !d.ready })
	if len(d.left) == 0 {
		return d.detached(ctx)
	}
	d.empty = time.Time{}
	retry := time.Now().After(d.again)
	for _, p := range d.left {
		if p.DeletionTimestamp != nil || d.refused[p.String()] != nil && !retry {
			continue
		}
		if err := d.evict(ctx, p); err != nil {
			return err
		}
	}
	if retry {
		d.again = time.Now().Add(min(pause, d.c.limits.Drain/4))
	}
	d.say(d.waiting())
	return nil
}

// forDetach is how long the storage driver may take to detach volumes. It detaches the rest once
// the machine is off.
const forDetach = time.Minute

func (d *draining) detached(ctx context.Context) error {
	if d.empty.IsZero() {
		d.empty = time.Now()
	}
	if !d.ready || time.Since(d.empty) > forDetach {
		return errStop
	}
	type attachment struct {
		Spec struct {
			NodeName string `json:"nodeName"`
		} `json:"spec"`
	}
	all, err := kube.List[attachment](ctx, d.api, "/apis/storage.k8s.io/v1/volumeattachments", nil)
	if err != nil {
		d.say("Kubernetes API: " + err.Error())
		return nil
	}
	for _, v := range all {
		if v.Spec.NodeName == d.node {
			d.say("no pod is left; waiting until the storage driver has detached their volumes")
			return nil
		}
	}
	return errStop
}

func (d *draining) evict(ctx context.Context, p pod) error {
	err := evict(ctx, d.api, p)
	delete(d.refused, p.String())
	switch {
	case err == nil, apierrors.IsNotFound(err), ctx.Err() != nil:
		return nil
	case apierrors.IsForbidden(err):
		return outcome.Fail(d.node+" was not emptied", "", "check why the eviction was refused, then run `bastide up` again").Because(err)
	}
	d.refused[p.String()] = err
	return nil
}

func (d *draining) waiting() string {
	for _, p := range d.left {
		if err := d.refused[p.String()]; err != nil {
			return fmt.Sprintf("waiting for %s; cannot evict %s: %s", count(len(d.left), "pod"), p, kube.Why(err))
		}
	}
	return fmt.Sprintf("waiting for %s to end, such as %s", count(len(d.left), "pod"), d.left[0])
}

func (d *draining) expired(after time.Duration) error {
	if !d.empty.IsZero() {
		return nil // only volumes were waited for
	}
	if d.last != nil || len(d.left) == 0 {
		return outcome.Fail(fmt.Sprintf("%s was not emptied within %s", d.node, after), "the Kubernetes API did not answer",
			"run `bastide up` again").Because(d.last)
	}
	do := "look at it with `kubectl describe pod -n " + shell.Word(d.left[0].Namespace) + " " + shell.Word(d.left[0].Name) + "`, then run `bastide up` again"
	if len(d.refused) > 0 {
		do = "give the application more replicas or change the budget (`kubectl get poddisruptionbudgets -A`), then run `bastide up` again"
	}
	return outcome.Fail(fmt.Sprintf("%s was not emptied within %s; nothing of it was deleted", d.node, after), d.waiting(), do)
}

// Forget deletes the Kubernetes node of a deleted machine. It waits until no kubelet reports for
// it: otherwise there is a machine somewhere.
func (c *Cluster) Forget(ctx context.Context, node string, gone bool, say func(text string)) error {
	api, err := c.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	err = c.until(ctx, c.limits.Silence, func(ctx context.Context) error {
		k, there, err := readNode(ctx, api, node)
		if !there && err == nil {
			return errStop
		}
		if err != nil || k.Ready && !gone {
			say("waiting until Kubernetes notices that its server is gone")
			return nil
		}
		if err = api.Delete(ctx, "/api/v1/nodes/"+node); err == nil {
			return errStop
		}
		say(err.Error())
		return nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("the Kubernetes node %s was not deleted within %s", node, after),
			"its kubelet may still be running, on a server without the estate's tags",
			"look at it with `kubectl describe node "+shell.Word(node)+"`, then run `bastide up` again")
	})
	return err
}
