package operation

import (
	"context"
	"net/netip"
	"slices"

	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos/config"
)

// forgetLostNode deletes the Node object of a server in a lost zone before its successor joins. The successor would
// otherwise keep the old zone's labels and pods, and the cloud controller cannot find out that the old server is gone.
func forgetLostNode(ctx context.Context, v *session.Survey, node string, say func(string)) error {
	_, clusterRuns := v.Live.Get(blueprint.ID(blueprint.KindKubernetesNodes, v.Estate.Name))
	if len(v.Estate.Scaleway.LostZones) == 0 || v.Request.Recovery != nil || !clusterRuns {
		return nil
	}

	address := config.AddressesOf(v.Graph, v.Estate, netip.Addr{}).Now(v.Estate, v.Now()).Nodes[node]
	registered, err := v.Cluster.Reach.KubernetesNodes(ctx)
	if err != nil {
		return err
	}

	for _, n := range registered {
		hasOldAddress := len(n.InternalIPs) > 0 && !slices.Contains(n.InternalIPs, address.String())
		if n.Name == node && hasOldAddress {
			return v.Cluster.Drainer.Forget(ctx, node, true, say)
		}
	}
	return nil
}
