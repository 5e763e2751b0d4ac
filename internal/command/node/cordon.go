package node

import (
	"context"

	core "k8s.io/api/core/v1"

	"bastide/internal/command/access"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
	"bastide/internal/workload"
)

// Cordon decides whether a node takes new pods. Like kubectl, it takes no lock and writes no journal, so an operator
// can use it without a key of Scaleway, and also while another run changes the estate.
func Cordon(ctx context.Context, s *session.Session, node string, on bool) error {
	member, err := s.Credentials()
	if err != nil {
		return err
	}
	if member != nil && member.Role != estate.PersonOperator {
		return member.NeedsAdmin("nothing was done", "only admins and operators may cordon or uncordon a node",
			s.Estate.People)
	}
	api, err := access.Kubernetes(ctx, s)
	if err != nil {
		return err
	}
	defer api.Close()
	// The file does not name the nodes that the autoscaler has added.
	nodes, err := api.List[core.Node](ctx)
	if err != nil {
		return outcome.CannotTell("the nodes of "+s.Estate.Name+" could not be read", "",
			advice.Run(advice.Bastide("status", advice.Env), "says why Kubernetes does not answer")).Because(err)
	}
	drainer := workload.Drainer{Nodes: s.Estate.Nodes(), Connect: func() (*kube.Client, error) { return api, nil }}
	for _, n := range nodes {
		if _, err := estate.FindNode(drainer.Nodes, n.Name); err != nil {
			drainer.Nodes = append(drainer.Nodes, estate.Node{Name: n.Name})
		}
	}
	return drainer.Cordon(ctx, node, on)
}
