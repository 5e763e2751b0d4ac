// Package scale adds and removes the nodes that the cluster autoscaler asks for.
//
// The autoscaler runs outside the cluster, where no admin of Kubernetes can read the secrets and the
// key that new nodes need. The servers are the count, and each request is an operation with the lock.
// So there is no queue that a kill could lose.
package scale

import (
	"context"
	"maps"
	"slices"

	"bastide/internal/autoscaler"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos/config"
)

// Request is what the cluster autoscaler asks for. If it asks for nothing, a killed run is finished.
type Request struct {
	Title  string
	Pool   string
	Add    int
	Remove []string // provider IDs: a name may belong to another server by now
}

// Run does it without a question. It returns the provider IDs of new servers that did not start.
func (r Request) Run(ctx context.Context, e operation.Env) (failed []string, err error) {
	look := func(ctx context.Context) (*session.Survey, error) {
		return e.Survey(ctx, session.Request{Extra: r.extras()})
	}
	err = operation.Run(ctx, e, e.User, look, func(ctx context.Context, v *session.Survey) (*operation.Proposal, error) {
		p, err := planScale(ctx, e.Session, v, r)
		whole := &operation.Survey{Survey: v, SkipChecks: operation.DrainChecks()} // the autoscaler has asked the budgets
		return &operation.Proposal{Title: r.Title, Plan: p,
			Check: func(ctx context.Context) error { return e.Preflight(ctx, whole, p) },
			Apply: func(ctx context.Context, report operation.Report) error {
				err := e.Apply(ctx, whole, p, report)
				failed = unstarted(v)
				if err != nil {
					return err
				}
				return e.Announce(ctx, v)
			}}, err
	})
	return failed, err
}

// extras chooses the autoscaler's nodes that the estate has after this run: those with a server, and those that
// the run adds. Nothing else stores them.
func (r Request) extras() func(*scaleway.Inventory, estate.Node) bool {
	var added []string
	return func(inv *scaleway.Inventory, n estate.Node) bool {
		server, parts := inv.Node(n.Name)
		if !parts && n.Pool == r.Pool && len(added) < r.Add { // a new node takes no disk of an old one
			added = append(added, n.Name)
		}
		removed := slices.Contains(r.Remove, config.ProviderID(n, server)) && inv.Autoscaled(n.Name)
		return !removed && (server != "" || slices.Contains(added, n.Name))
	}
}

// readGroups reads the pools that can grow, with the servers that the autoscaler owns.
func readGroups(ctx context.Context, s *session.Session) ([]autoscaler.Group, error) {
	v, err := s.Resources(ctx, session.Request{})
	if err != nil {
		return nil, err
	}
	permanent, _ := permanentNodes(ctx, s) // a pool can grow without that, and planScale guards each deletion
	ids := config.InstancesOf(v.Estate, v.Live)
	maps.DeleteFunc(ids, func(node, _ string) bool {
		server, _ := v.Inventory.Node(node)
		protected := v.Inventory.Handling(server).Protected // the autoscaler drains a node before it asks to delete it
		return !v.Inventory.Autoscaled(node) || permanent[node] || protected
	})
	// New nodes get the zones and types of the file, whatever the nodes have that exist.
	file := s.Estate.With(estate.Roster{Unlisted: v.Estate.Unlisted})
	return autoscaler.GroupsOf(file, ids), nil
}

// permanentNodes are those that this file leaves to the autoscaler, and the file of the last up did not. The tag of a
// server is not enough: a node may have lost its server, or have been frozen while its type changed.
func permanentNodes(ctx context.Context, s *session.Session) (map[string]bool, error) {
	counts, err := s.Memory.Counts(ctx)
	permanent := map[string]bool{}
	for _, n := range s.Estate.ExtraNodes() {
		permanent[n.Name] = n.Index <= counts[n.Pool]
	}
	return permanent, err
}

// planScale plans what the autoscaler asked for. It also deletes what is left of its nodes without a server.
// The placement groups of a pool stay, even if no node uses them.
func planScale(ctx context.Context, s *session.Session, v *session.Survey, want Request) (plan.Plan, error) {
	if err := s.Reachable(v); err != nil {
		return plan.Plan{}, err
	}
	permanent, unread := permanentNodes(ctx, s)
	if unread != nil && len(want.Remove) > 0 {
		return plan.Plan{}, unread
	}
	whole := v.Plan()
	var join, remove []string
	for _, n := range v.Estate.ExtraNodes() {
		stays := slices.Contains(v.Estate.Extras, n.Name)
		switch server, _ := v.Inventory.Node(n.Name); {
		case !stays && !permanent[n.Name] && unread == nil:
			remove = append(remove, n.Name)
		case slices.Contains(want.Remove, config.ProviderID(n, server)):
			return plan.Plan{}, outcome.Refuse(n.Name+" was not removed",
				"an up with a higher count took it from the autoscaler", "get the newest version of the file")
		case !stays: // a permanent node without a server keeps its disk for the next up
		case server == "" && permanent[n.Name]:
			return plan.Plan{}, outcome.Refuse(n.Name+" was not added",
				"an up with a higher count took it from the autoscaler", "get the newest version of the file")
		case server == "", want.Pool == "" && whole.Unfinished(n.Name):
			join = append(join, n.Name)
		}
	}
	p := whole.Scaling(join, remove)
	if want.Add > 0 && p.Empty() {
		return p, outcome.Refuse("no node was added", "the pool "+want.Pool+" is full", "raise its maxCount")
	}
	if len(join) == 0 && p.Empty() {
		return p, nil
	}
	if nodes := v.Live.Steps[blueprint.ID(blueprint.KindKubernetesNodes, v.Estate.Name)]; !nodes.Settled {
		return p, outcome.CannotTell("no node was added or removed", "the Kubernetes API does not answer",
			advice.Sayf("see `%s`", advice.Bastide("status", advice.Env)))
	}
	if len(join) > 0 {
		return p, requireApplied(whole, v.Live)
	}
	return p, nil
}

// requireApplied refuses a file that the running nodes do not have: it may be outdated, or nobody has approved it yet.
func requireApplied(p plan.Plan, live plan.Live) error {
	for _, a := range slices.Concat(p.Having(plan.Update), p.Having(plan.Refuse)) {
		ofNode := a.Step.Kind == blueprint.KindMachine || a.Step.Kind == blueprint.KindServer
		if ofNode && !live.Steps[a.Step.ID].SparesWorkers {
			return outcome.Refuse("no node was added: "+a.Step.Node+" differs from the file",
				"a new node would get settings that nobody has applied yet",
				advice.Sayf("get the newest version of the file, or apply this one with `%s`", advice.Up()))
		}
	}
	return nil
}

// unstarted are the provider IDs of the servers that a failed run created and could not start.
func unstarted(v *session.Survey) (ids []string) {
	for node, id := range config.InstancesOf(v.Estate, v.Now()) {
		_, old := v.Live.Get(blueprint.ID(blueprint.KindServer, node))
		if _, runs := v.Now().Get(blueprint.ID(blueprint.KindPower, node)); !old && !runs {
			ids = append(ids, id)
		}
	}
	return ids
}
