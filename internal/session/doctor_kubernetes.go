package session

import (
	"context"

	"bastide/internal/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/talos"
)

// clusterChecks are questions to a running cluster.
var clusterChecks = []struct {
	name string
	find func(*talos.Cluster, context.Context) ([]talos.Trouble, error)
}{
	{"cordoned-nodes", (*talos.Cluster).CordonedNodes},
	{"stuck-budgets", (*talos.Cluster).StuckBudgets},
	{"full-etcd", (*talos.Cluster).FullEtcd},
}

// checkKubernetes answers them, and checks the ports of Services and pods. Without the secrets
// bundle or a working cluster it prints a notice and skips what it could not ask.
func (s *Session) checkKubernetes(ctx context.Context, p *scaleway.Premises, g *blueprint.Graph) []scaleway.Check {
	if p.Inventory == nil || !p.Inventory.HasServers() {
		return nil
	}
	live := p.Inventory.Live(g)
	cluster, err := s.clusterOf(ctx, &Survey{Inventory: p.Inventory, Graph: g, Live: live})
	if err != nil {
		s.config.Notice("could not check the cluster: " + err.Error())
		return nil
	}
	out, err := s.checkPorts(ctx, cluster, live, p.Inventory.GatewayIP())
	for _, check := range clusterChecks {
		found, failed := check.find(cluster, ctx)
		if failed != nil {
			err = failed
			continue
		}
		c := scaleway.Check{Name: check.name}
		for _, t := range found {
			c.Findings = append(c.Findings, scaleway.Finding(t))
		}
		out = append(out, c)
	}
	if err != nil {
		s.config.Notice("could not check everything in the cluster: " + err.Error())
	}
	return out
}

// clusterOf connects to the cluster that a survey found.
func (s *Session) clusterOf(ctx context.Context, v *Survey) (*talos.Cluster, error) {
	if err := s.checkAccess(v); err != nil {
		return nil, err
	}
	bundle, err := s.Bundle()
	if err != nil {
		return nil, err
	}
	return talos.New(talos.Options{Estate: s.Estate, Bundle: bundle, Graph: v.Graph, Dial: s.dialer(ctx, v)})
}
