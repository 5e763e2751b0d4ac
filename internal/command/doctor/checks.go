package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"bastide/internal/addons"
	"bastide/internal/addons/ports"
	"bastide/internal/command/status"
	"bastide/internal/outcome/problem"
	"bastide/internal/poll/once"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// The names of checks whose findings have the causes that status reports too.
const (
	controlPlaneName = "control-plane"
	fullEtcdName     = "full-etcd"
)

// clusterCheck is a check that needs a cluster whose etcd has a leader.
type clusterCheck struct {
	cause problem.Cause // of its findings; the check has the name of this cause
	group string        // the name of a check that has no cause of its own
	find  func(*examination, context.Context) ([]problem.Problem, error)

	applies func(*examination) bool // nil if it always does
}

// clusterChecks run in this order.
var clusterChecks = []clusterCheck{
	{cause: problem.ShutNodePorts, find: (*examination).shutNodePorts},
	{cause: problem.ExposedPorts, find: (*examination).exposedPorts, applies: hasMetal},
	{cause: problem.CordonedNodes, find: (*examination).cordonedNodes},
	{cause: problem.StuckBudgets, find: (*examination).stuckBudgets},
	{group: fullEtcdName, find: (*examination).fullEtcd, applies: mayAskTalos},
	{group: "unserved-hosts", find: (*examination).unservedHosts, applies: servesHosts},
	{cause: problem.UnconfinedTenants, find: (*examination).unconfinedTenants},
	{group: "applications", find: (*examination).applications, applies: hasGitOps},
	{group: "deleted-resources", find: (*examination).deletedResources},
	{cause: problem.ClusterLeftovers, find: (*examination).clusterLeftovers},
}

func hasMetal(e *examination) bool    { return e.survey.Estate.HasMetal() }
func mayAskTalos(e *examination) bool { return !e.survey.WithoutTalos() }
func servesHosts(e *examination) bool { return e.survey.Estate.Edge.Serves() }

func (c clusterCheck) name() string { return cmp.Or(c.group, c.cause.String()) }

// examination is what the checks of a cluster share.
type examination struct {
	session *session.Session
	survey  *session.Survey
	agents  func() (ports.Agents, error) // reads the settings of Cilium's agents, once

	uses    []addons.Use // the load balancers, volumes and snapshots that the cluster has at Scaleway
	usesErr error        // why they could not be read
}

// checkKubernetes runs clusterChecks. It also returns what the cluster uses at Scaleway, so that the checks of the
// cloud do not advise deleting that.
func checkKubernetes(ctx context.Context, s *session.Session, v *session.Survey) ([]scaleway.Check, scaleway.Used) {
	e := &examination{session: s, survey: v}
	e.agents = once.Values(func() (ports.Agents, error) { return e.readAgents(ctx) })
	e.uses, e.usesErr = status.Uses(ctx, v.Cluster)
	checks := e.run(ctx, clusterChecks)
	if e.usesErr != nil {
		return checks, scaleway.Used{Unasked: true}
	}
	var names []string
	for _, u := range e.uses {
		names = slices.Concat(names, []string{u.Handle.ID(), u.Fixed}, u.Addresses, u.Reserved, u.Private)
	}
	return checks, scaleway.Used{Names: names}
}

func (e *examination) run(ctx context.Context, checks []clusterCheck) []scaleway.Check {
	var results []scaleway.Check
	for _, c := range checks {
		if c.applies != nil && !c.applies(e) {
			continue
		}
		found, err := c.find(e, ctx)
		for i := range found { // only the checks of a group give their findings a cause themselves
			found[i].Cause = cmp.Or(found[i].Cause, c.cause)
		}
		results = append(results, checkOf(c.name(), found, err))
	}
	return results
}

// checkOf is the result of a check. err says why it could not read everything.
func checkOf(name string, found []problem.Problem, err error) scaleway.Check {
	c := scaleway.Check{Name: name, Findings: found}
	if err != nil {
		c.Unread = err.Error()
	}
	return c
}

// notRun lists the checks of clusterChecks that apply to an estate as not known.
func notRun(v *session.Survey, why string) (results []scaleway.Check) {
	for _, c := range clusterChecks {
		if c.applies == nil || c.applies(&examination{survey: v}) {
			results = append(results, scaleway.Check{Name: c.name(), Unread: why})
		}
	}
	return results
}

func (e *examination) cordonedNodes(ctx context.Context) ([]problem.Problem, error) {
	return e.survey.Cluster.Drainer.CordonedNodes(ctx)
}

func (e *examination) stuckBudgets(ctx context.Context) ([]problem.Problem, error) {
	return e.survey.Cluster.Drainer.StuckBudgets(ctx)
}

func (e *examination) fullEtcd(ctx context.Context) ([]problem.Problem, error) {
	return e.survey.Cluster.Etcd().Full(ctx)
}

// deletedResources finds Services, volumes and snapshots of Kubernetes whose resource at Scaleway is gone.
func (e *examination) deletedResources(ctx context.Context) ([]problem.Problem, error) {
	if e.usesErr != nil {
		return nil, fmt.Errorf("could not ask the cluster which load balancers and volumes it uses: %w", e.usesErr)
	}
	found, err := status.Deleted(ctx, e.survey, e.uses)
	if err != nil {
		return nil, err
	}
	for i, p := range found {
		found[i] = asFinding(p.Subject, p)
	}
	return found, nil
}

// asFinding gives a problem of status the form of doctor's findings. Their What names only the thing, and their Why
// says all that is wrong with it.
func asFinding(thing string, p problem.Problem) problem.Problem {
	p.Why = p.Text()
	p.What = thing
	return p
}
