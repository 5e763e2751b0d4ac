package session

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	"bastide/internal/addons/ports"
	"bastide/internal/addons/profile"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
)

// checkPorts looks for ports of Services and pods that do not answer, and for those that answer the internet.
// gateway is the gateway's public address.
func (s *Session) checkPorts(ctx context.Context, cluster *talos.Cluster, known plan.Known, gateway netip.Addr) ([]scaleway.Check, error) {
	api, err := cluster.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	agents, err := ports.ReadAgents(ctx, api, s.Estate)
	if err != nil {
		return nil, err
	}
	metal := ports.Metal{Estate: s.Estate, Public: profile.PublicAddresses(s.Estate, known)}
	var shut []talos.ShutService
	if !agents.Serve || !s.answersOnNodes(agents, metal) {
		if shut, err = cluster.ShutServices(ctx, gateway, !agents.Serve); err != nil {
			return nil, err
		}
	}
	out := []scaleway.Check{s.shutServices(shut, agents)}
	if !s.Estate.HasMetal() {
		return out, nil
	}
	claims, err := ports.ReadClaims(ctx, api)
	if err != nil {
		return out, err
	}
	exposed := scaleway.Check{Name: "exposed-ports"}
	for _, e := range metal.Exposed(agents, claims, shell.Command("bastide", "up", s.config.Path)) {
		exposed.Findings = append(exposed.Findings, scaleway.Finding(e))
	}
	return append(out, exposed), nil
}

// answersOnNodes says whether Cilium serves node ports at an address that no security group filters.
func (s *Session) answersOnNodes(agents ports.Agents, metal ports.Metal) bool {
	for _, at := range metal.Public {
		if agents.At.Has(at) {
			return true
		}
	}
	return !s.Estate.Public() && agents.At.Overlaps(s.Estate.Network.CIDR.Prefix)
}

func (s *Session) shutServices(shut []talos.ShutService, agents ports.Agents) scaleway.Check {
	c := scaleway.Check{Name: "shut-node-ports"}
	var names []string
	for _, v := range shut {
		names = append(names, fmt.Sprintf("%s (%s at %s)", v.Name, v.Type, strings.Join(v.Ports, ", ")))
	}
	if len(names) == 0 {
		return c
	}
	f := scaleway.Finding{What: "Services in Kubernetes: " + strings.Join(names, ", ")}
	switch {
	case s.Estate.Public():
		f.Why = "node ports are closed in a public estate"
		f.Fix = "give them the type ClusterIP; to serve the internet, run a proxy with the host ports 80 and 443 on a pool of edge.pools"
	case agents.Serve:
		f.Why = "Cilium serves node ports at no address of the private network"
		f.Fix = "remove nodePort.addresses from addons.cilium.values, and run " + shell.Command("bastide", "up", s.config.Path)
	default:
		f.Why = "the nodes' firewall drops all traffic to these ports"
		f.Fix = "write this to nodeports.yaml next to estate.yaml, add it to talos.patches.all, and run bastide up ENV:\n" + config.NodePortsPatch(s.Estate)
	}
	c.Findings = []scaleway.Finding{f}
	return c
}
