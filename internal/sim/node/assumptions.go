package node

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/sim/kube"
)

// assumptionClient is an administrator's client of the node's cluster. The package assume needs it, because a kubelet
// may not read roles and other objects that are evidence for an assumption.
func (n *node) assumptionClient() (*kube.Client, error) {
	n.farm.mu.Lock()
	all := slices.Collect(maps.Values(n.farm.machines))
	n.farm.mu.Unlock()
	for _, m := range all {
		m.mu.Lock()
		other := m.node
		m.mu.Unlock()
		if other != nil && other.config() != nil &&
			other.config().Cluster().Token().ID() == n.config().Cluster().Token().ID() &&
			other.isControlPlane() && other.apiserver.ready() {
			return other.apiserver.admin()
		}
	}
	return nil, errors.New("no API server of the cluster is ready")
}

// admin is an administrator's client of this API server.
func (a *apiserver) admin() (*kube.Client, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.client == nil || time.Since(a.signed) > day/2 {
		c, err := a.node.adminClient(a.node.loopbackDial)
		if err != nil {
			return nil, err
		}
		a.client = c
		a.signed = time.Now()
	}
	return a.client, nil
}

// recordRun remembers the rights of a pod that runs once, such as that of a Job.
func (k *kubelet) recordRun(ctx context.Context, p *core.Pod) error {
	admin, err := k.node.assumptionClient()
	if err != nil {
		return err
	}
	return k.node.farm.Assumed.RecordRun(ctx, admin, p)
}
