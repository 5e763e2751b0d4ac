package talos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/reach"
	"bastide/internal/vault"
	"bastide/internal/workload"
)

// upgradeChecks find what would make an upgrade or a drain fail, or would break workloads. Each returns what is
// wrong and what to do about it.
var upgradeChecks = []struct {
	name     string // with which a user skips the check
	concerns func(plan.Action) bool
	look     func(*Cluster, context.Context, plan.Plan) ([]string, error)
}{
	{"removed-apis", updates(blueprint.KindKubernetes), (*Cluster).removedAPIs},
	{BudgetsCheck, plan.Action.Drains, (*Cluster).shutBudgets},
	{"etcd-members", newVersion, (*Cluster).etcdMembers},
	{"etcd-alarms", newVersion, (*Cluster).etcdAlarms},
	{"disk-space", newVersion, (*Cluster).fullDisks},
}

// BudgetsCheck is the only one of these that also concerns other commands than upgrade.
const BudgetsCheck = "disruption-budgets"

func updates(kinds ...blueprint.Kind) func(plan.Action) bool {
	return func(a plan.Action) bool { return a.Op == plan.Update && slices.Contains(kinds, a.Step.Kind) }
}

var newVersion = updates(blueprint.KindTalos, blueprint.KindKubernetes)

func upgrades(p plan.Plan) bool { return slices.ContainsFunc(p.Actions, newVersion) }

// UpgradeChecks are the names of the checks before an upgrade.
func UpgradeChecks() []string {
	var out []string
	for _, c := range upgradeChecks {
		out = append(out, c.name)
	}
	return append(out, imagesCheck, workload.PlacementCheck)
}

// Skipped are those of some checks that a plan would have had.
func Skipped(p plan.Plan, skip []string) (names []string) {
	for _, check := range upgradeChecks {
		if slices.Contains(skip, check.name) && slices.ContainsFunc(p.Actions, check.concerns) {
			names = append(names, check.name)
		}
	}
	if slices.Contains(skip, imagesCheck) && upgrades(p) {
		names = append(names, imagesCheck)
	}
	return names
}

// Upgradable refuses a plan that upgrades or drains nodes with everything that is in its way. It only reads.
func (c *Cluster) Upgradable(ctx context.Context, p plan.Plan, skip []string) error {
	if c.recovery != nil {
		return nil
	}
	found, unread := make([][]string, len(upgradeChecks)), make([]error, len(upgradeChecks))
	var all sync.WaitGroup
	for i, check := range upgradeChecks {
		if slices.Contains(skip, check.name) || !slices.ContainsFunc(p.Actions, check.concerns) {
			continue
		}
		all.Go(func() { // a killed run may have left a node or an API server starting
			_ = c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
				if found[i], unread[i] = check.look(c, ctx, p); unread[i] == nil {
					return true, nil
				}
				return false, nil
			}, func(time.Duration) error { return nil })
		})
	}
	all.Wait()
	var problems, names []string
	for i, check := range upgradeChecks {
		if len(found[i]) > 0 || unread[i] != nil {
			names = append(names, check.name)
		}
		problems = append(problems, found[i]...)
	}
	again := advice.Sayf("then run `%s` again; to upgrade anyway, add --skip-check %s",
		advice.Bastide("upgrade", advice.Env), strings.Join(names, ","))
	what := c.estate.Name + " is not upgraded"
	if !upgrades(p) {
		what = "no node of " + c.estate.Name + " is drained"
		again = advice.Say("then run the command again; to go on anyway, add --skip-check " + BudgetsCheck)
		if c.bundle.Stage() != vault.Settled { // the commands that rotate secrets skip no check
			again = advice.Say("then run the command again: the rotation goes on where it stopped")
		}
	}
	if err := errors.Join(unread...); err != nil {
		return outcome.CannotTell(what+": a check before it got no answer", strings.Join(append(problems, err.Error()), "\n"),
			advice.Sayf("repair the cluster, %s", again)).Because(err)
	}
	if len(problems) > 0 {
		return outcome.Refuse(what+" yet, and nothing was changed", strings.Join(problems, "\n"),
			advice.Sayf("correct this, %s", again))
	}
	return nil
}

func (c *Cluster) etcdAlarms(ctx context.Context, _ plan.Plan) ([]string, error) {
	if why, do := c.Etcd().AlarmAdvice(c.Etcd().Health(ctx)); why != "" {
		return []string{why + "; " + do.Text}, nil
	}
	return nil, nil
}

// forImages is the space that the images of an upgrade take, in bytes.
const forImages = 2e9

func (c *Cluster) fullDisks(ctx context.Context, p plan.Plan) ([]string, error) {
	found, unread := make([]string, len(c.nodes)), make([]error, len(c.nodes))
	reach.Each(len(c.nodes), reach.AtOnce, func(i int) {
		n := c.nodes[i]
		if slices.ContainsFunc(p.Having(plan.Create), func(a plan.Action) bool { return a.Step.Node == n.Name }) {
			return // it is new, or comes back empty
		}
		s, err := c.Reach.Open(n)
		if err != nil {
			unread[i] = err
			return
		}
		defer s.Close()
		mounts, err := reach.Ask(ctx, s, s.Machine.Mounts)
		if err != nil {
			if reach.Code(err) != codes.Unimplemented {
				unread[i] = fmt.Errorf("%s: %w", n.Name, err)
			}
			return
		}
		for _, m := range mounts.GetMessages() {
			for _, at := range m.GetStats() {
				if at.GetMountedOn() == "/var" && at.GetAvailable() < forImages {
					found[i] = fmt.Sprintf("%s has %d MB left on its disk, and the new images need %d: delete unused data, or raise disk.size",
						n.Name, at.GetAvailable()/1e6, int(forImages/1e6))
				}
			}
		}
	})
	return slices.DeleteFunc(found, func(s string) bool { return s == "" }), errors.Join(unread...)
}

// etcdMembers finds the nodes that have to join etcd again before an upgrade.
func (c *Cluster) etcdMembers(ctx context.Context, _ plan.Plan) ([]string, error) {
	h := c.Etcd().Health(ctx)
	var out []string
	for _, n := range h.Nodes {
		if !n.Rejoin.IsZero() {
			out = append(out, fmt.Sprintf("etcd on %s: %s; %s\n%s", n.Node, n.Problem, n.Rejoin, h.Members.Bar()))
		}
	}
	return out, nil
}
