package health

import (
	"context"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// takesWrites finds an API server that is ready and refuses what another one accepts, as with the
// admission plug-in AlwaysDeny. If all refuse, as with a broken webhook, the node is not the
// cause.
func (c *Checker) takesWrites(ctx context.Context, n estate.Node, pods []podItem) Ailment {
	told := kube.Answer(c.tryWrite(ctx, n, n))
	if told == nil {
		return Ailment{}
	}
	for _, other := range c.Reach.ControlPlaneNodes() {
		if other.Name != n.Name && c.tryWrite(ctx, other, n) == nil {
			a := Ailment{Part: k8s.APIServerID, Why: "it refuses changes that the one of " + other.Name + " takes",
				Log: told.Message}
			// Its admission plug-ins may still start, and the server that was asked may be the one before.
			a.Final = !strings.Contains(told.Message, "not yet ready") && slices.ContainsFunc(pods,
				func(p podItem) bool { return p.Metadata.Name == a.Part && p.runs() })
			return a
		}
	}
	return Ailment{}
}

// tryWrite asks one node's API server for a dry run: a change of a node's lease, which every node
// has.
func (c *Checker) tryWrite(ctx context.Context, server, of estate.Node) error {
	k, err := c.Reach.ServerOf(server)
	if err != nil {
		return err
	}
	defer k.Close()
	return k.Patch(ctx, kube.Leases.In("kube-node-lease").Named(of.Name)+"?dryRun=All",
		struct{}{})
}
