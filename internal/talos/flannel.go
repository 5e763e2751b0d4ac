package talos

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/plan"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// HasFlannel says whether the cluster runs flannel. known is false if no node showed its configuration.
// Control plane nodes come first among the nodes, so a worker counts only if none of them answers.
func (c *Cluster) HasFlannel(ctx context.Context, cloud plan.Live) (flannel, known bool) {
	if c.reader != nil {
		return c.runsFlannel(ctx)
	}
	sights := c.observed.sights
	if sights == nil { // Observe failed early, perhaps on a patch that fits only flannel
		sights = c.lookAt(ctx, cloud)
	}
	for _, s := range sights {
		if s.contact.State != reach.Ours || s.texts.Active == nil {
			continue
		}
		if flannel, err := config.HasFlannel(s.texts.Active); err == nil {
			return flannel, true
		}
	}
	return false, false
}

// runsFlannel asks Kubernetes, because a reader gets no configuration.
func (c *Cluster) runsFlannel(ctx context.Context) (flannel, known bool) {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return false, false
	}
	defer api.Close()
	if c.observed.sights != nil && len(c.observed.known) == 0 { // it would only time out again
		return false, false
	}
	err = api.Get(ctx, "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-flannel", nil)
	return err == nil, err == nil || apierrors.IsNotFound(err)
}
