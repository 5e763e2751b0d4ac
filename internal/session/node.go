package session

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
)

// Errand is what a user asks for one running node.
type Errand struct {
	Reason string
	Can    func(c *talos.Cluster, ctx context.Context, node string) (detail []string, err error) // refuses what etcd would not survive
	Do     func(c *talos.Cluster, ctx context.Context, node string, say func(text string)) error
}

// The errands.
var (
	Reboot = Errand{"you asked for a reboot", (*talos.Cluster).CanReboot, (*talos.Cluster).Reboot}
	Reset  = Errand{"you asked for a reset: all data on the node is deleted, except its configuration", (*talos.Cluster).CanReset, (*talos.Cluster).Reset}
)

// thawed refuses to disturb frozen nodes.
func (s *Session) thawed(nodes ...string) error {
	for _, node := range nodes {
		if slices.Contains(s.Estate.Frozen, node) {
			return outcome.Refuse(node+" is frozen", "the file says that bastide leaves it alone", "remove it from `frozen` in the file first")
		}
	}
	return nil
}

// PlanErrand is the plan of an errand.
func (s *Session) PlanErrand(ctx context.Context, v *Survey, e Errand, node string) (plan.Plan, error) {
	if err := s.thawed(node); err != nil {
		return plan.Plan{}, err
	}
	if err := s.Reachable(v); err != nil {
		return plan.Plan{}, err
	}
	detail, err := e.Can(v.Cluster, ctx, node)
	if err != nil {
		return plan.Plan{}, err
	}
	a := plan.Action{Op: plan.Update, Disruption: plan.Drain, Reason: e.Reason, Detail: detail,
		Step: blueprint.Step{ID: blueprint.ID(blueprint.KindPower, node), Kind: blueprint.KindPower, Name: node, Node: node}}
	return plan.Plan{Estate: s.Estate.Name, Place: v.Graph.Place, Actions: []plan.Action{a}}, nil
}

// Run carries such a plan out.
func (s *Session) Run(ctx context.Context, v *Survey, e Errand, p plan.Plan, report func(run.Event)) error {
	return s.each(ctx, p, report, func(ctx context.Context, a plan.Action) error {
		s.wrote.Store(true)
		return e.Do(v.Cluster, ctx, a.Step.Node, func(text string) { s.say(a.Step.ID, text) })
	})
}

// Cordon decides whether a node takes new pods.
func (s *Session) Cordon(ctx context.Context, node string, on bool) error {
	v, err := s.Survey(ctx)
	if err != nil {
		return err
	}
	if err := s.Reachable(v); err != nil {
		return err
	}
	return v.Cluster.Cordon(ctx, node, on)
}

// Reachable refuses what needs nodes, if there are none or nobody can ask them.
func (s *Session) Reachable(v *Survey) error {
	if v.NoAccess != nil {
		return v.NoAccess
	}
	if v.Cluster == nil || !v.Inventory.HasServers() {
		return outcome.Refuse(s.Estate.Name+" has no nodes", "", "create them with bastide up "+s.config.Path)
	}
	return nil
}

// replace adds the removal of the nodes that the user wants to replace. The plan after that creates them.
func (s *Session) replace(v *Survey) error {
	if err := s.thawed(slices.Concat(s.config.Replace, s.config.Reinstall)...); err != nil {
		return err
	}
	for _, node := range s.config.Replace {
		if _, ok := v.Graph.Step(blueprint.ID(blueprint.KindServer, node)); !ok {
			return outcome.Refuse("cannot replace "+node, "the file has no such Instance",
				"see the nodes with bastide status "+s.config.Path+"; on Elastic Metal, bastide up --reinstall writes the disk again")
		}
		if n := v.Inventory.Whole(node); len(n.Parts) > 0 {
			if n.Votes() && n.Runs() && s.Estate.ControlPlane.Count == 1 {
				return talos.OnlyMember(node, s.config.Path)
			}
			id := blueprint.ID(blueprint.KindRemovedNode, node)
			v.Live.Steps[id] = plan.Observed{Step: id, Status: "to be replaced", Settled: true, Spec: n, Why: "it is replaced; up then creates it again"}
		}
	}
	return nil
}

// Replacing is the part of a plan that removes nodes which are created again.
func (s *Session) Replacing(p plan.Plan) plan.Plan {
	return p.Only(func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindRemovedNode && slices.Contains(s.config.Replace, a.Step.Node)
	})
}

// Upgraded refuses to replace a node while others wait for an upgrade of Kubernetes.
func (s *Session) Upgraded(v *Survey) error {
	return upgraded(s.replaced(v), s.config.Path, s.config.Replace)
}

func upgraded(after plan.Plan, env string, replace []string) error {
	for _, a := range after.Having(plan.Refuse) {
		if a.Remedy == config.UpgradeFirst(env) {
			return outcome.Refuse(strings.Join(replace, ", ")+" is not replaced: an upgrade of Kubernetes is not finished", a.Step.Node+" still waits for it",
				"finish it first: "+a.Remedy)
		}
	}
	return nil
}

// replaced is the plan after the nodes to replace are removed.
func (s *Session) replaced(v *Survey) plan.Plan {
	after := v.Live
	after.Steps, after.Unreachable = maps.Clone(v.Live.Steps), maps.Clone(v.Live.Unreachable)
	for _, step := range v.Graph.Steps {
		if slices.Contains(s.config.Replace, step.Node) && step.Kind != blueprint.KindAddress && step.Kind != blueprint.KindPublicIP {
			delete(after.Steps, step.ID)
			delete(after.Unreachable, step.ID)
		}
	}
	return plan.Make(v.Graph, after)
}

// Replaceable checks, before a node is removed, that up can create it again.
func (s *Session) Replaceable(ctx context.Context, v *Survey) error {
	if err := cmp.Or(s.oneMember(v), s.servesOthers(v)); err != nil {
		return err
	}
	p := s.replaced(v)
	var silent []string
	for _, a := range p.Having(plan.Unknown) {
		if a.Step.Kind == blueprint.KindMachine {
			silent = append(silent, a.Step.Node)
		}
	}
	if len(silent) > 0 && v.HasQuorum(ctx) {
		return outcome.CannotTell("nothing was deleted", "other nodes do not answer: "+strings.Join(silent, ", "),
			"if they are broken, replace them too: bastide node replace "+s.config.Path+" "+shell.Command(slices.Concat(s.config.Replace, silent)...))
	}
	if err := run.Blocked(p); err != nil {
		return err
	}
	return s.Ready(ctx, v, p)
}

// oneMember refuses to remove a control plane node that answers together with another one. All are removed
// before any is created, so etcd would have too few members for minutes.
func (s *Session) oneMember(v *Survey) error {
	members := slices.DeleteFunc(slices.Clone(s.config.Replace), func(node string) bool { return !s.controlPlane(node) })
	for _, node := range members {
		if len(members) > 1 && v.Live.Steps[blueprint.ID(blueprint.KindMachine, node)].Settled {
			return outcome.Refuse("nothing was deleted: "+node+" still answers", "control plane nodes that work are replaced one at a time",
				"run the command without "+node+" first")
		}
	}
	return nil
}

func (s *Session) controlPlane(node string) bool {
	pool, _, _ := s.Estate.ParseName(node)
	return pool == estate.ControlPlanePool
}

// Recreate makes later plans create the removed nodes again. From now on, up continues.
func (s *Session) Recreate() {
	s.config.Replace = nil
	s.config.Command = "bastide up " + s.config.Path
}

// servesOthers refuses to remove a control plane node while another one is not behind the load balancer, for
// example because it was just created.
func (s *Session) servesOthers(v *Survey) error {
	at := config.AddressesOf(v.Graph, s.Estate, netip.Addr{}).Nodes
	for _, step := range v.Graph.Steps {
		want, is := step.Spec.(blueprint.LBBackend)
		have, read := v.Live.Steps[step.ID].Spec.(blueprint.LBBackend)
		for _, n := range s.Estate.Nodes() {
			if !is || !read || slices.Contains(s.config.Replace, n.Name) || !slices.Contains(want.Servers, at[n.Name]) || slices.Contains(have.Servers, at[n.Name]) {
				continue
			}
			if !slices.ContainsFunc(s.config.Replace, func(name string) bool { return slices.Contains(want.Servers, at[name]) }) {
				return nil // workers are not behind it
			}
			return outcome.Refuse("nothing was deleted: the load balancer does not serve "+n.Name+" yet", "the other control plane nodes would have its work too",
				"run `bastide up "+s.config.Path+"` first")
		}
	}
	return nil
}
