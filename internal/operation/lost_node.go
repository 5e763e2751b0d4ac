package operation

import (
	"context"
	"net/netip"
	"slices"

	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos/config"
)

// forgetLostNode deletes the Node of a server in a lost zone before its successor joins. That would otherwise keep the
// old zone's labels and pods, and the cloud controller cannot find out that the old server is gone.
func forgetLostNode(ctx context.Context, v *session.Survey, node string, say func(string)) error {
	_, runs := v.Live.Get(blueprint.ID(blueprint.KindKubernetesNodes, v.Estate.Name))
	if len(v.Estate.Scaleway.LostZones) == 0 || v.Request.Recovery != nil || !runs {
		return nil
	}
	address := config.AddressesOf(v.Graph, v.Estate, netip.Addr{}).Now(v.Estate, v.Now()).Nodes[node]
	known, err := v.Cluster.Reach.KubernetesNodes(ctx)
	for _, k := range known {
		if k.Name == node && len(k.InternalIPs) > 0 && !slices.Contains(k.InternalIPs, address.String()) {
			return v.Cluster.Drainer.Forget(ctx, node, true, say)
		}
	}
	return err
}
