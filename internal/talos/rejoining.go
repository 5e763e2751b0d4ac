package talos

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/workload"
)

const (
	storageDaemonSet = workload.StorageAgent
)

var errNotListed = errors.New("the storage driver's list of servers is out of date")

// FinishRejoining restarts what still knows the earlier Node or server of a node, and has its volumes attached again.
// It takes the nodes one at a time. announce updates the storage driver's list of servers, if that is bastide's.
func FinishRejoining(ctx context.Context, c *Cluster, nodes []string, announce func(context.Context) error) error {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	for _, name := range nodes {
		n, _ := c.Reach.Node(name)
		r := rejoiner{c: c, api: api, node: n, server: path.Base(c.Reach.At().Instances[name]), announce: announce}
		if err := r.run(ctx); errors.Is(err, errNotListed) {
			c.tell(advice.Sayf("%s cannot mount volumes yet: %s; correct the ConfigMap scaleway-instances at its "+
				"source, then run `%s` again", name, err.Error(), advice.Up()).Text)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// rejoiner does that for one node. Each step can be repeated, and the last one removes the annotation.
type rejoiner struct {
	c        *Cluster
	api      *kube.Client
	node     estate.Node
	server   string
	announce func(context.Context) error

	hasDriver bool
	agents    []string // the DaemonSets whose pods it has deleted
}

func (r *rejoiner) run(ctx context.Context) error {
	name := r.node.Name
	steps := []func(context.Context) error{r.listServer, r.restartKubelet, r.deleteAgents, r.awaitDriver,
		r.awaitAgents, r.reattach, func(ctx context.Context) error { return annotateRejoining(ctx, r.api, name, nil) }}
	var last error
	return r.c.Reach.Until(ctx, r.c.Reach.Limits.Ready, func(ctx context.Context) (bool, error) {
		for ; len(steps) > 0; steps = steps[1:] {
			switch err := steps[0](ctx); {
			case errors.Is(err, errNotListed):
				return false, err
			case ctx.Err() != nil:
				return false, nil
			case err != nil:
				last = err
				r.c.noteStep(r.c.stepOf(blueprint.KindKubernetesNodes), name+" joins again: "+err.Error())
				return false, nil
			}
		}
		return true, nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("%s has not finished joining again within %s", name, after), "",
			advice.Sayf("look at it with `%s`, then run `%s` again", advice.Kubectl("describe", "node", name),
				advice.Up())).Because(last)
	})
}

// listServer makes sure that the next pod of the storage driver reads the present server.
func (r *rejoiner) listServer(ctx context.Context) error {
	if r.node.Metal != nil || !r.c.estate.Addons.Storage.On() {
		return nil
	}
	err := r.api.Get(ctx, kube.DaemonSets.In("kube-system").Named(storageDaemonSet), &apps.DaemonSet{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	r.hasDriver = true
	if err := r.announce(ctx); err != nil {
		return err
	}
	var list core.ConfigMap
	if err := r.api.Get(ctx, kube.ConfigMaps.In("kube-system").Named("scaleway-instances"), &list); err != nil {
		return err
	}
	if !strings.Contains(list.Data[r.node.Name], r.server) {
		return errNotListed
	}
	return nil
}

// restartKubelet makes it forget the UID of the earlier Node, which it would name as the owner of its CSINode.
func (r *rejoiner) restartKubelet(ctx context.Context) error {
	_, err := asked(ctx, r.c, r.node.Name, restartKubelet)
	return err
}

func (r *rejoiner) systemPods(ctx context.Context) ([]core.Pod, error) {
	return r.api.List[core.Pod](ctx, kube.In("kube-system"), kube.WithFields("spec.nodeName="+r.node.Name))
}

func daemonSetOf(p core.Pod) string {
	if owner := metav1.GetControllerOf(&p); owner != nil && owner.Kind == "DaemonSet" {
		return owner.Name
	}
	return ""
}

// deleteAgents deletes the pods that read their Node or their server only when they start.
func (r *rejoiner) deleteAgents(ctx context.Context) error {
	pods, err := r.systemPods(ctx)
	for _, p := range pods {
		if set := daemonSetOf(p); slices.Contains(workload.Agents, set) {
			r.agents = append(r.agents, set)
			err = errors.Join(err, r.api.Delete(ctx, kube.Pods.In("kube-system").Named(p.Name)))
		}
	}
	return err
}

func (r *rejoiner) awaitAgents(ctx context.Context) error {
	pods, err := r.systemPods(ctx)
	if err != nil {
		return err
	}
	for _, set := range r.agents {
		if !slices.ContainsFunc(pods, func(p core.Pod) bool { return daemonSetOf(p) == set && reason.Ready(p) }) {
			return errors.New("its pod of " + set + " is not ready")
		}
	}
	return nil
}

// awaitDriver removes the driver's entry for another server from the CSINode, because an entry cannot change.
func (r *rejoiner) awaitDriver(ctx context.Context) error {
	if !r.hasDriver {
		return nil
	}
	var n storage.CSINode
	if err := r.api.Get(ctx, kube.CSINodes.Named(r.node.Name), &n); err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	waiting := errors.New("the storage driver has not registered its server")
	i := slices.IndexFunc(n.Spec.Drivers, func(d storage.CSINodeDriver) bool { return d.Name == reclaim.Driver })
	if i < 0 {
		return waiting
	}
	if path.Base(n.Spec.Drivers[i].NodeID) == r.server {
		return nil
	}
	n.Spec.Drivers = slices.Delete(n.Spec.Drivers, i, i+1)
	return errors.Join(waiting, r.api.Patch(ctx, kube.CSINodes.Named(n.Name), n))
}

// reattach tells the attacher that the node's volumes are not attached, so that it attaches them to the present
// server. That does nothing to a volume which is there already. To delete the attachment would detach it under its pod.
func (r *rejoiner) reattach(ctx context.Context) error {
	if !r.hasDriver {
		return nil
	}
	all, err := r.api.List[storage.VolumeAttachment](ctx)
	detached := map[string]storage.VolumeAttachmentStatus{"status": {Attached: false}}
	for _, a := range all {
		if a.Spec.NodeName == r.node.Name && a.Spec.Attacher == reclaim.Driver && a.DeletionTimestamp == nil {
			err = errors.Join(err, r.api.Patch(ctx, kube.VolumeAttachments.Named(a.Name)+"/status", detached))
		}
	}
	return err
}
