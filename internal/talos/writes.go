package talos

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan/blueprint"
)

// takesWrites finds an API server that is ready and refuses what another one accepts, as with the
// admission plug-in AlwaysDeny. If all refuse, as with a broken webhook, the node is not the
// cause.
func (c *Cluster) takesWrites(ctx context.Context, n estate.Node, pods []podItem) ailment {
	told := kube.Answer(c.tryWrite(ctx, n, n))
	if told == nil {
		return ailment{}
	}
	for _, other := range c.controlPlaneNodes() {
		if other.Name != n.Name && c.tryWrite(ctx, other, n) == nil {
			a := ailment{part: k8s.APIServerID, why: "it refuses changes that the one of " + other.Name + " takes", log: told.Message}
			// Its admission plug-ins may still start, and the server that was asked may be the one before.
			a.final = !strings.Contains(told.Message, "not yet ready") && slices.ContainsFunc(pods,
				func(p podItem) bool { return p.Metadata.Name == a.part && p.runs() })
			return a
		}
	}
	return ailment{}
}

// serverOf is the API server of one control plane node.
func (c *Cluster) serverOf(n estate.Node) (*kube.Client, error) {
	return c.kubernetesAt("https://" + netip.AddrPortFrom(c.at().Nodes[n.Name], blueprint.APIPort).String())
}

// tryWrite asks one node's API server for a dry run: a change of a node's lease, which every node
// has.
func (c *Cluster) tryWrite(ctx context.Context, server, of estate.Node) error {
	k, err := c.serverOf(server)
	if err != nil {
		return err
	}
	defer k.Close()
	return k.Patch(ctx, "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/"+of.Name+"?dryRun=All", struct{}{})
}
