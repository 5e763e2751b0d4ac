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

	"bastide/internal/blueprint"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
)

// upgradeChecks find what would make an upgrade fail, or would break workloads. Each returns what is
// wrong and what to do about it.
var upgradeChecks = []struct {
	name string // with which a user skips the check
	of   []blueprint.Kind
	look func(*Cluster, context.Context, plan.Plan) ([]string, error)
}{
	{"removed-apis", []blueprint.Kind{blueprint.KindKubernetes}, (*Cluster).removedAPIs},
	{"disruption-budgets", []blueprint.Kind{blueprint.KindTalos}, (*Cluster).shutBudgets},
	{"etcd-members", []blueprint.Kind{blueprint.KindTalos, blueprint.KindKubernetes}, (*Cluster).etcdMembers},
	{"etcd-alarms", []blueprint.Kind{blueprint.KindTalos, blueprint.KindKubernetes}, (*Cluster).etcdAlarms},
	{"disk-space", []blueprint.Kind{blueprint.KindTalos, blueprint.KindKubernetes}, (*Cluster).fullDisks},
}

// UpgradeChecks are the names of the checks before an upgrade.
func UpgradeChecks() []string {
	var out []string
	for _, c := range upgradeChecks {
		out = append(out, c.name)
	}
	return out
}

// Upgradable refuses an upgrade with everything that is in its way. It only reads.
func (c *Cluster) Upgradable(ctx context.Context, p plan.Plan, skip []string) error {
	found, unread := make([][]string, len(upgradeChecks)), make([]error, len(upgradeChecks))
	var all sync.WaitGroup
	for i, check := range upgradeChecks {
		concerns := func(a plan.Action) bool { return slices.Contains(check.of, a.Step.Kind) }
		if slices.Contains(skip, check.name) || !slices.ContainsFunc(p.Having(plan.Update), concerns) {
			continue
		}
		all.Go(func() { // a killed run may have left a node or an API server starting
			_ = c.until(ctx, c.limits.Patience, func(ctx context.Context) error {
				if found[i], unread[i] = check.look(c, ctx, p); unread[i] == nil {
					return errStop
				}
				return nil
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
	again := fmt.Sprintf("then run `bastide upgrade %s` again; to upgrade anyway, add --skip-check %s", c.path, strings.Join(names, ","))
	if err := errors.Join(unread...); err != nil {
		return outcome.CannotTell(c.estate.Name+" is not upgraded: a check before it got no answer", strings.Join(append(problems, err.Error()), "\n"), "repair the cluster, "+again).Because(err)
	}
	if len(problems) > 0 {
		return outcome.Refuse(c.estate.Name+" is not upgraded yet, and nothing was changed", strings.Join(problems, "\n"), "correct this, "+again)
	}
	return nil
}

func (c *Cluster) etcdAlarms(ctx context.Context, _ plan.Plan) ([]string, error) {
	if why, do := c.AlarmAdvice(c.EtcdHealth(ctx)); why != "" {
		return []string{why + "; " + do}, nil
	}
	return nil, nil
}

// forImages is the space that the images of an upgrade take, in bytes.
const forImages = 2e9

func (c *Cluster) fullDisks(ctx context.Context, p plan.Plan) ([]string, error) {
	found, unread := make([]string, len(c.nodes)), make([]error, len(c.nodes))
	each(len(c.nodes), atOnce, func(i int) {
		n := c.nodes[i]
		if slices.ContainsFunc(p.Having(plan.Create), func(a plan.Action) bool { return a.Step.Node == n.Name }) {
			return // it is new, or comes back empty
		}
		s, err := c.open(n)
		if err != nil {
			unread[i] = err
			return
		}
		defer s.close()
		mounts, err := ask(ctx, s, s.machine.Mounts)
		if err != nil {
			if code(err) != codes.Unimplemented {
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

// disruptionBudget is what bastide needs of a PodDisruptionBudget.
type disruptionBudget struct {
	Metadata struct{ Namespace, Name string }
	Status   struct{ ExpectedPods, DesiredHealthy int }
}

// shut says that a budget never lets the last pods go, however healthy they are: it wants all of them, or
// there is no other worker on which new ones could start first.
func (b disruptionBudget) shut(workers int) bool {
	return b.Status.ExpectedPods > 0 && (b.Status.DesiredHealthy >= b.Status.ExpectedPods || workers < 2 && b.Status.DesiredHealthy > 0)
}

// cure is what lets the pods go.
func (b disruptionBudget) cure() string {
	if b.Status.DesiredHealthy >= b.Status.ExpectedPods {
		return "; give the application more replicas"
	}
	return ", and there is no other worker for them; add one"
}

// budgetsThatShut lists the budgets that never let the last pods go.
func (c *Cluster) budgetsThatShut(ctx context.Context) ([]disruptionBudget, error) {
	api, err := c.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	workers := len(c.nodes) - len(c.controlPlaneNodes())
	budgets, err := kube.List[disruptionBudget](ctx, api, "/apis/policy/v1/poddisruptionbudgets", nil)
	return slices.DeleteFunc(budgets, func(b disruptionBudget) bool { return !b.shut(workers) }), err
}

func (c *Cluster) shutBudgets(ctx context.Context, _ plan.Plan) ([]string, error) {
	budgets, err := c.budgetsThatShut(ctx)
	var out []string
	for _, b := range budgets {
		out = append(out, fmt.Sprintf("the PodDisruptionBudget %s/%s would hold up the upgrade: it wants %d of %d pods healthy%s, "+
			"or delete the budget for the time of the upgrade", b.Metadata.Namespace, b.Metadata.Name, b.Status.DesiredHealthy, b.Status.ExpectedPods, b.cure()))
	}
	return out, err
}
