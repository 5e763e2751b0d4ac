// Package doctor finds leftovers and risky settings, each with its fix.
//
// # Add a check
//
//  1. Write a function that returns findings, each with what, why and the command that fixes it. Checks
//     of Kubernetes are here, and those of the cloud in internal/scaleway/doctor_*.go.
//  2. Add it to the table at the top of that file, with every listing that it reads. Otherwise doctor
//     says that all is well even if it could not read a listing.
//  3. In internal/scaleway/doctor_test.go, add what causes the problem to ailments. If other checks find
//     it too, add them to consequences.
//  4. Add a row to "Checks of doctor" in docs/reference.md.
//  5. Run go test ./internal/scaleway -run TestDoctor.
package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/addons/ports"
	"bastide/internal/addons/profile"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
	"bastide/internal/ui"
)

// Run returns the findings, and the exit code that they deserve.
func Run(ctx context.Context, s *session.Session) (d ui.Diagnosis, code outcome.Code, err error) {
	checks, leftOut, err := check(ctx, s)
	if err != nil {
		return d, code, err
	}
	d.Estate, d.NotCompared = s.Estate.Name, leftOut
	found, unread := 0, 0
	for _, c := range checks {
		e := ui.Examined{Name: c.Name, State: "well", Unread: c.Unread}
		for _, f := range c.Findings {
			e.Findings = append(e.Findings, ui.Finding{What: f.What, Why: f.Why, Fix: f.Fix})
		}
		switch {
		case c.Unread != "":
			e.State = "unread"
			unread++
		case len(c.Findings) > 0:
			e.State = "found"
			found += len(c.Findings)
		}
		d.Checks = append(d.Checks, e)
	}
	problems := ui.Plural(found, "problem", "problems")
	switch {
	case unread > 0:
		code = outcome.Unknown
		d.Sentence = fmt.Sprintf("could not run %d of %d checks; the others found %s", unread, len(checks), problems)
	case found > 0:
		code = outcome.Failed
		d.Sentence = fmt.Sprintf("%s found, %d checks", problems, len(checks))
	default:
		d.Sentence = fmt.Sprintf("no problems found, %d checks", len(checks))
	}
	return d, code, nil
}

// check checks the Scaleway project for leftovers and risky settings, and the copies of the
// secrets bundle if the file names a replica. If it can reach the cluster, it also checks Services
// and nodes in Kubernetes. leftOut is what a reader without Talos cannot check.
func check(ctx context.Context, s *session.Session) (_ []scaleway.Check, leftOut []string, _ error) {
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return nil, nil, err
	}
	p, err := cloud.Examine(ctx)
	if err != nil {
		return nil, nil, err
	}
	cloud.LearnTypes(ctx, p.Inventory)
	v, err := survey(s, p.Inventory)
	if err != nil {
		return nil, nil, err
	}
	var first, last []scaleway.Check
	if v.Inventory != nil {
		v.Live = v.Inventory.Live(v.Graph)
		first, last, p.Used = checkCluster(ctx, s, v)
	}
	checks := slices.Concat(first, p.Checks(v.Graph), last)
	if s.Estate.KeepsCopies() {
		checks = append(checks, secrets.CheckCopies(ctx, s))
	}
	if v.WithoutTalos() {
		leftOut = []string{plan.UnseenEtcd + " (the check " + fullEtcd + ", and a part of control-plane)"}
	}
	return checks, leftOut, nil
}

// survey is of the file alone if the estate's resources could not be read.
func survey(s *session.Session, inv *scaleway.Inventory) (*session.Survey, error) {
	if inv != nil {
		return s.Around(inv, session.Request{})
	}
	g, err := session.Draft(s.Estate)
	return &session.Survey{Graph: g}, err
}

// fullEtcd is the one check of checkKubernetes that asks Talos.
const fullEtcd = "full-etcd"

// checkKubernetes asks a running cluster, and checks the ports of Services and pods. It prints a notice and skips
// what it could not ask.
func checkKubernetes(ctx context.Context, s *session.Session, v *session.Survey) []scaleway.Check {
	out, err := checkPorts(ctx, s, v)
	for _, check := range []struct {
		name string
		find func(context.Context) ([]problem.Problem, error)
	}{
		{"cordoned-nodes", v.Cluster.Drainer.CordonedNodes},
		{"stuck-budgets", v.Cluster.Drainer.StuckBudgets},
		{fullEtcd, v.Cluster.FullEtcd},
	} {
		if check.name == fullEtcd && v.WithoutTalos() {
			continue
		}
		found, failed := check.find(ctx)
		if failed != nil {
			err = failed
			continue
		}
		c := scaleway.Check{Name: check.name}
		for _, t := range found {
			c.Findings = append(c.Findings, scaleway.Finding{What: t.What, Why: t.Why, Fix: t.Advice.Text})
		}
		out = append(out, c)
	}
	if err != nil {
		s.Notice("could not check everything in the cluster: " + err.Error())
	}
	return out
}

// checkPorts looks for ports of Services and pods that do not answer, and for those that answer the internet.
func checkPorts(ctx context.Context, s *session.Session, v *session.Survey) ([]scaleway.Check, error) {
	api, err := v.Cluster.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	agents, err := ports.ReadAgents(ctx, api, s.Estate)
	if err != nil {
		return nil, err
	}
	metal := ports.Metal{Estate: v.Estate, Public: profile.PublicAddresses(v.Estate, v.Live)}
	var shut []talos.ShutService
	if !agents.Serve || !answersOnNodes(s, agents, metal) {
		if shut, err = v.Cluster.ShutServices(ctx, v.Inventory.GatewayIP(), !agents.Serve); err != nil {
			return nil, err
		}
	}
	out := []scaleway.Check{shutServices(s, shut, agents)}
	if !s.Estate.HasMetal() {
		return out, nil
	}
	claims, err := ports.ReadClaims(ctx, api)
	if err != nil {
		return out, err
	}
	exposed := scaleway.Check{Name: "exposed-ports"}
	for _, e := range metal.Exposed(agents, claims) {
		exposed.Findings = append(exposed.Findings, scaleway.Finding{What: e.What, Why: e.Why, Fix: e.Advice.Text})
	}
	return append(out, exposed), nil
}

// answersOnNodes says whether Cilium serves node ports at an address that no security group filters.
func answersOnNodes(s *session.Session, agents ports.Agents, metal ports.Metal) bool {
	for _, at := range metal.Public {
		if agents.At.Has(at) {
			return true
		}
	}
	return !s.Estate.Public() && agents.At.Overlaps(s.Estate.Network.CIDR.Prefix)
}

func shutServices(s *session.Session, shut []talos.ShutService, agents ports.Agents) scaleway.Check {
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
		f.Fix = "give them the type ClusterIP; to serve the internet, name them in edge.hosts"
	case agents.Serve:
		f.Why = "Cilium serves node ports at no address of the private network"
		f.Fix = "remove nodePort.addresses from addons.cilium.values, and run " + shell.Command("bastide", "up", s.Config().Path)
	default:
		f.Why = "the nodes' firewall drops all traffic to these ports"
		f.Fix = "write this to nodeports.yaml next to estate.yaml, add it to talos.patches.all, and run bastide up ENV:\n" + config.NodePortsPatch(s.Estate)
	}
	c.Findings = []scaleway.Finding{f}
	return c
}
