package doctor

import (
	"context"
	"fmt"
	"strings"

	"bastide/internal/addons/ports"
	"bastide/internal/addons/profile"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/talos/config"
)

func (e *examination) readAgents(ctx context.Context) (ports.Agents, error) {
	api, err := e.survey.Cluster.Reach.Kubernetes()
	if err != nil {
		return ports.Agents{}, err
	}
	defer api.Close()
	return ports.ReadAgents(ctx, api, e.survey.Estate)
}

func (e *examination) metal() ports.Metal {
	return ports.Metal{Estate: e.survey.Estate, Public: profile.PublicAddresses(e.survey.Estate, e.survey.Live)}
}

// exposedPorts finds Services and pods that answer the internet on Elastic Metal, against the file.
func (e *examination) exposedPorts(ctx context.Context) ([]problem.Problem, error) {
	agents, err := e.agents()
	if err != nil {
		return nil, err
	}
	api, err := e.survey.Cluster.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	claims, err := ports.ReadClaims(ctx, api)
	if err != nil {
		return nil, err
	}
	e.session.Warn(e.metal().Doubts(agents, claims))
	return e.metal().Exposed(agents, claims), nil
}

// shutNodePorts finds Services whose node ports nothing can reach. They have one fix, so they are one finding.
func (e *examination) shutNodePorts(ctx context.Context) ([]problem.Problem, error) {
	agents, err := e.agents()
	if err != nil || (agents.Serve && e.answersOnNodes(agents)) {
		return nil, err
	}
	shut, err := e.survey.Cluster.Logs().ShutServices(ctx, e.survey.Inventory.GatewayIP(), !agents.Serve)
	if err != nil || len(shut) == 0 {
		return nil, err
	}
	var names []string
	for _, service := range shut {
		names = append(names, fmt.Sprintf("%s (%s at %s)", service.Name, service.Type, strings.Join(service.Ports, ", ")))
	}
	const subject = "Services in Kubernetes"
	p := problem.Problem{Cause: problem.ShutNodePorts, Subject: subject, What: subject + ": " + strings.Join(names, ", ")}
	switch {
	case e.survey.Estate.Public():
		p.Why = "node ports are closed in a public estate"
		p.Advice = advice.Say("give them the type ClusterIP; to serve the internet, name them in edge.hosts")
	case agents.Serve:
		p.Why = "Cilium serves node ports at no address of the private network"
		p.Advice = advice.Sayf("remove nodePort.addresses from addons.cilium.values, and run `%s`", advice.Up())
	default:
		p.Why = "the nodes' firewall drops all traffic to these ports"
		p.Advice = advice.Sayf("write this to nodeports.yaml next to estate.yaml, add it to talos.patches.all, "+
			"and run `%s`:\n%s", advice.Up(), config.NodePortsPatch(e.survey.Estate))
	}
	return []problem.Problem{p}, nil
}

// answersOnNodes says whether Cilium serves node ports at an address that no security group filters.
func (e *examination) answersOnNodes(agents ports.Agents) bool {
	for _, at := range e.metal().Public {
		if agents.At.Has(at) {
			return true
		}
	}
	return !e.survey.Estate.Public() && agents.At.Overlaps(e.survey.Estate.Network.CIDR.Prefix)
}
