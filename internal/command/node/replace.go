package node

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/team"
)

type replace struct {
	*operation.Converger
	nodes []string // that are still to be removed
	again bool     // also servers of Elastic Metal that have not joined yet

	before *plan.Live // what existed before the nodes were deleted; nil until then
}

// Replace deletes nodes with their disks, and then does what up does, which creates them again.
func Replace(
	ctx context.Context, e operation.Env, nodes []string, drain time.Duration, skip []string, again bool,
) (operation.Result, error) {
	c, err := operation.NewConverger(e, "up")
	c.Records = team.AppliedFile
	r := &replace{Converger: c, nodes: slices.Compact(slices.Sorted(slices.Values(nodes))), again: again}
	c.Skip = skip
	c.Broken = &session.BrokenApplications{}
	c.Resume = func() string {
		command := "bastide up " + e.Path()
		left := r.nodes
		if len(left) == 0 && len(c.Broken.Lines()) > 0 { // those add-ons would block up
			left = nodes
		}
		if len(left) > 0 {
			command = e.Command() + " " + shell.Command(left...)
			if again {
				command += " --again"
			}
		}
		return command + operation.DrainFlag(drain) + shell.ListFlag("--skip-check", skip)
	}
	survey := func(ctx context.Context) (*operation.Survey, error) {
		return c.Look(ctx, session.Request{Replace: r.nodes, Limits: reach.Limits{Drain: drain}, Amend: r.addRemovals,
			Extra: func(inv *scaleway.Inventory, n estate.Node) bool {
				server, parts := inv.Node(n.Name)
				return server != "" || (parts && slices.Contains(nodes, n.Name))
			}})
	}
	build := operation.CheckBuild(ctx, e.Session)
	look := func(ctx context.Context) (*operation.Survey, error) {
		v, err := survey(ctx)
		if err == nil && r.skipDone(v.Survey, e.Notice) {
			v, err = survey(ctx)
		}
		if err == nil {
			build.LeaveOutAddOns(v)
			v.Planned = operation.KeepingLocalData(v.Planned, nodes...)
			v.BeforeReplacement = r.before
		}
		return v, err
	}
	if err == nil {
		err = operation.Run(ctx, e, e.User, look, c.RepairAccess, r.removeNodes, c.StartMachines, c.Converge)
	}
	return c.Finish(ctx, err)
}

// addRemovals adds the removal of the nodes that the user wants to replace. The plan after that creates them.
func (r *replace) addRemovals(v *session.Survey) error {
	if err := operation.RefuseFrozen(v.Estate, r.nodes...); err != nil {
		return err
	}
	for _, node := range r.nodes {
		server, ok := v.Graph.ServerOf(node)
		if !ok {
			return outcome.Refuse("cannot replace "+node, "the file has no such node, only "+nodeNames(v.Estate),
				advice.Sayf("see the nodes with `%s`", advice.Bastide("node", "list", advice.Env)))
		}
		if n := v.Inventory.Whole(node); len(n.Parts) > 0 || server.Kind == blueprint.KindMetalServer {
			// Kubernetes may still have its node
			if n.Votes() && n.Runs() && v.Estate.ControlPlane.Count == 1 {
				return talos.OnlyMember(node)
			}
			id := blueprint.ID(blueprint.KindRemovedNode, node)
			v.Live.Steps[id] = plan.Observed{Step: id, Status: "to be replaced", Settled: true, Spec: n,
				Why: "it is replaced; up then creates it again"}
		}
	}
	return nil
}

// removeNodes proposes to delete the nodes. The plan after that creates them again.
func (r *replace) removeNodes(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	removal := v.Planned.Only(func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindRemovedNode && slices.Contains(r.nodes, a.Step.Node)
	})
	if removal.Empty() {
		return nil, nil
	}
	removal.Replaces = true
	if err := describeOrders(ctx, v.Survey, removal); err != nil {
		return nil, err
	}
	return &operation.Proposal{Title: "remove a node of " + removal.Estate, Plan: removal, More: true, Resume: r.Resume(),
		Question: operation.Question(removal), Covers: true,
		Show:  func() { r.User.ShowPlan(v.Estate, removal, nil) },
		Check: func(ctx context.Context) error { return r.replaceable(ctx, v) },
		Apply: func(ctx context.Context, report operation.Report) error {
			// Add-ons may need the node that is missing now, so only the next plan waits for them.
			err := r.Apply(ctx, v, removal, report)
			if err == nil {
				r.User.Notice("deleted " + strings.Join(r.nodes, ", ") + "; reading the estate again, to create what is missing")
				r.before = r.withoutRemovals(v.Live)
				r.nodes = nil
			}
			return err
		}}, refuseDuringUpgrade(r.replaced(v.Survey), r.nodes)
}

// withoutRemovals undoes addRemovals, so that a bill counts each node once.
func (r *replace) withoutRemovals(live plan.Live) *plan.Live {
	live.Steps = maps.Clone(live.Steps)
	for _, node := range r.nodes {
		delete(live.Steps, blueprint.ID(blueprint.KindRemovedNode, node))
	}
	return &live
}

// refuseDuringUpgrade refuses to replace a node while others wait for an upgrade of Kubernetes.
func refuseDuringUpgrade(after plan.Plan, replace []string) error {
	for _, a := range after.Having(plan.Refuse) {
		if config.IsUpgradeFirst(a.Remedy) {
			return outcome.Refuse(strings.Join(replace, ", ")+" is not replaced: an upgrade of Kubernetes is not finished",
				a.Step.Node+" still waits for it",
				advice.Sayf("finish it first: %s", a.Remedy))
		}
	}
	return nil
}

// replaced is the plan after the nodes to replace are removed.
func (r *replace) replaced(v *session.Survey) plan.Plan {
	return plan.Make(v.Graph, v.Live.Without(v.Graph, r.nodes))
}

// replaceable checks, before a node is removed, that up can create it again.
func (r *replace) replaceable(ctx context.Context, v *operation.Survey) error {
	if err := cmp.Or(r.refuseSeveralMembers(v.Survey), r.requireOthersServed(v.Survey)); err != nil {
		return err
	}
	p := operation.KeepingLocalData(r.replaced(v.Survey), r.nodes...)
	var silent []string
	for _, a := range p.Having(plan.Unknown) {
		if a.Step.Kind == blueprint.KindMachine {
			silent = append(silent, a.Step.Node)
		}
	}
	if len(silent) > 0 && v.Cluster.Etcd().Health(ctx).Members.Has() {
		return outcome.CannotTell("nothing was deleted", "other nodes do not answer: "+strings.Join(silent, ", "),
			advice.Sayf("if they are broken, replace them too: %s",
				advice.Bastide("node", "replace", advice.Env).With(r.nodes...).With(silent...)))
	}
	if err := run.Blocked(p); err != nil {
		return errors.Join(err, v.Cluster.Upgradable(ctx, p, r.Skip))
	}
	return r.Target.Preflight(ctx, v, p)
}

// refuseSeveralMembers refuses to remove a control plane node that answers together with another one. All are removed
// before any is created, so etcd would have too few members for minutes.
func (r *replace) refuseSeveralMembers(v *session.Survey) error {
	members := slices.DeleteFunc(slices.Clone(r.nodes), func(node string) bool {
		pool, _, _ := v.Estate.ParseName(node)
		return pool != estate.ControlPlanePool
	})
	for _, node := range members {
		if len(members) > 1 && v.Live.Steps[blueprint.ID(blueprint.KindMachine, node)].Settled {
			return outcome.Refuse("nothing was deleted: "+node+" still answers",
				"control plane nodes that work are replaced one at a time",
				"run the command without "+node+" first")
		}
	}
	return nil
}

// requireOthersServed refuses to remove a control plane node while another one is not behind the load balancer, for
// example because it was just created.
func (r *replace) requireOthersServed(v *session.Survey) error {
	at := config.AddressesOf(v.Graph, v.Estate, netip.Addr{}).Nodes
	for _, step := range v.Graph.Steps {
		if v.OfPublicAPI(step) {
			continue
		}
		want, is := step.Spec.(blueprint.LBBackend)
		have, read := v.Live.Steps[step.ID].Spec.(blueprint.LBBackend)
		for _, n := range v.Estate.Nodes() {
			if !is || !read || slices.Contains(r.nodes, n.Name) || !slices.Contains(want.Servers, at[n.Name]) ||
				slices.Contains(have.Servers, at[n.Name]) {
				continue
			}
			if !slices.ContainsFunc(r.nodes, func(name string) bool { return slices.Contains(want.Servers, at[name]) }) {
				return nil // workers are not behind it
			}
			return outcome.Refuse("nothing was deleted: the load balancer does not serve "+n.Name+" yet",
				"the other control plane nodes would have its work too",
				advice.Sayf("run `%s` first", advice.Up()))
		}
	}
	return nil
}
