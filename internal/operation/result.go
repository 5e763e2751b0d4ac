package operation

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/addons/restored"
	"bastide/internal/edge"
	"bastide/internal/poll/once"
	"bastide/internal/talos"
	"bastide/internal/workload"
)

// Result is the state of the running nodes after a change.
type Result struct {
	Estate   string
	Checks   []talos.Check
	Pending  []string // what the user still has to do
	Skipped  []string // work of the command that was left out; Pending includes these lines too
	Unplaced []string // workloads that drains have left without a node
	AddOns   []string // the only ones that the run was about
	Reached  string   // the versions that the nodes run after an upgrade
}

// Failed returns the checks that did not pass.
func (r Result) Failed() []talos.Check { return talos.Failed(r.Checks) }

// Sentence sums up a result without a failed check.
func (r Result) Sentence() string {
	passed := slices.DeleteFunc(slices.Clone(r.Checks), func(c talos.Check) bool { return !c.OK })
	text := fmt.Sprintf("%s is up: %d checks on the running nodes passed", r.Estate, len(passed))
	if len(r.AddOns) > 0 {
		text = r.Estate + " has " + strings.Join(r.AddOns, ", ") + " as the file says"
	}
	if len(r.Skipped) > 0 {
		text = r.Estate + ` is up, but work was left out (see "action required")`
	}

	if r.Reached != "" {
		text += "; it runs " + r.Reached
	}
	if len(r.Unplaced) > 0 {
		text += "; pods of " + strings.Join(r.Unplaced, ", ") + " have no node"
	}
	return text
}

// Finish checks the running nodes, unless the run failed.
func (c *Converger) Finish(ctx context.Context, runErr error) (Result, error) {
	if runErr != nil {
		if len(c.followUps) > 0 { // those steps are done, so no later plan says it again
			c.User.Notice("action required:\n  " + strings.Join(c.followUps, "\n  "))
		}
		return Result{}, runErr
	}

	unserved := once.Value(func() []string {
		lines := edge.Lines(edge.CheckHosts(ctx, c.Last.Cluster.Reach.Kubernetes, c.Last.HostCheck()))
		if c.Last.Estate.Edge.Serves() {
			lines = append(lines, edge.UnservedIngresses(ctx, c.Last.Cluster.Reach.Kubernetes, c.Last.Estate)...)
		}
		return lines
	})

	unplaced := once.Values(func() ([]workload.Unplaced, error) { return c.Last.Cluster.Drainer.Unplaced(ctx) })
	notAwaited := once.Value(func() []string { return c.Last.AddOns.NotAwaited(ctx) })
	onlyAddOns := c.converged && !c.beyondAddOns
	if c.Last.Cluster != nil && (!c.Last.Locked || onlyAddOns) { // no node has restarted, so these need not wait
		go unserved()
		go notAwaited()
		go func() { _, _ = unplaced() }()
	}

	r := Result{Estate: c.Last.Estate.Name, Checks: c.Target.Verify(ctx, c.Last.Survey), Pending: c.Last.Live.Pending}
	if cluster := c.Last.Cluster; cluster != nil {
		r.Skipped = slices.Concat(c.kept, c.Last.Held, cluster.Kept(), cluster.Behind(r.Checks, c.Upgrades),
			notAwaited(), c.Broken.Lines())
		r.Skipped = append(r.Skipped, talos.LocalVolumes{Cluster: cluster}.LostLocalLines(ctx)...)
		r.Pending = append(r.Pending, unserved()...)
		r.addUnplaced(unplaced())
	}

	for _, name := range c.unchecked {
		r.Skipped = append(r.Skipped, "the check "+name+" was skipped")
	}

	r.Skipped = slices.Compact(slices.Sorted(slices.Values(r.Skipped)))

	if c.Upgrades {
		r.Reached = talos.Reached(r.Checks)
	}

	for _, line := range slices.Concat(r.Skipped, c.followUps) {
		if !slices.Contains(r.Pending, line) {
			r.Pending = append(r.Pending, line)
		}
	}
	return r, ctx.Err() // if the run was stopped, the checks failed for that reason alone
}

// FinishAddOns is Finish for a run that has changed only some add-ons. Their rollouts have waited for them.
func (c *Converger) FinishAddOns(ctx context.Context, names []string, runErr error) (Result, error) {
	if runErr != nil {
		return c.Finish(ctx, runErr)
	}
	r := Result{Estate: c.Last.Estate.Name, AddOns: names, Skipped: c.Last.AddOns.NotAwaited(ctx)}
	for _, hold := range restored.HoldsIn(c.Last.Live) {
		if slices.Contains(names, hold.AddOn) {
			r.Skipped = append(r.Skipped, hold.String())
		}
	}
	r.Pending = slices.Concat(c.Last.Live.Pending, r.Skipped, c.followUps)
	r.Pending = slices.Compact(slices.Sorted(slices.Values(r.Pending)))
	return r, ctx.Err()
}

// addUnplaced adds the workloads without a node to the result. They count as skipped work, unless a plan has announced
// them.
func (r *Result) addUnplaced(all []workload.Unplaced, readErr error) {
	if readErr != nil {
		r.Pending = append(r.Pending, "could not check whether the pods of drained nodes have a node: "+readErr.Error())
	}

	for _, u := range all {
		r.Unplaced = append(r.Unplaced, u.Name)
		r.Pending = append(r.Pending, u.String())
		if !u.Expected {
			r.Skipped = append(r.Skipped, u.String())
		}
	}
}
