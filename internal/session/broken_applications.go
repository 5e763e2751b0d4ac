package session

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"bastide/internal/addons"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
)

// forRecovery is how long a run waits for an application that was unready while a node was down.
const forRecovery = 3 * time.Minute

// BrokenApplications keeps the user's own add-ons from blocking the repair or upgrade of nodes. All surveys of a run
// share one. An application that works when the run begins, and not after one of its steps, still stops the run.
type BrokenApplications struct {
	download addons.Partial

	mu        sync.Mutex
	unready   map[string]bool   // when the cluster first answered; nil until then
	nodesDown bool              // at that time, which may be why
	failed    map[string]string // why the step of an application has failed
	leftOut   map[string]string // why the last survey has left an add-on out
}

// Lines says which add-ons the run has left out, why, and what to do. b may be nil.
func (b *BrokenApplications) Lines() (lines []string) {
	if b == nil {
		return nil
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	all := map[string]string{}
	maps.Copy(all, b.leftOut)
	maps.Copy(all, b.failed)

	for _, name := range slices.Sorted(maps.Keys(all)) {
		lines = append(lines, leftOutLine(name, all[name]))
	}
	return lines
}

func leftOutLine(addOn, why string) string {
	return advice.Sayf("the add-on %s is left out, because %s; fix that, and then run `%s`",
		addOn, strings.Join(strings.Fields(why), " "), advice.Up()).Text
}

// leaveOut makes the broken applications of a survey count as up to date, so that no plan applies or prunes them. It
// does the same for the blocked safeguards, which say why.
func (b *BrokenApplications) leaveOut(v *Survey, blocked map[string]string) {
	leftOut := b.choose(v, blocked)
	for name := range leftOut {
		v.keepAddOn(name)
	}

	for name := range blocked {
		v.keepSafeguard(name)
	}

	v.AddOns.Prunes = func(name string) bool { return leftOut[name] == "" }
	v.refuseNewPasswords(leftOut)
	v.Live.Pending = append(v.Live.Pending, b.Lines()...)
}

// choose returns why each add-on is left out.
func (b *BrokenApplications) choose(v *Survey, blocked map[string]string) map[string]string {
	b.mu.Lock()
	defer b.mu.Unlock()

	nodes := v.Live.Steps[blueprint.ID(blueprint.KindKubernetesNodes, v.Estate.Name)]
	applications := v.applications(plan.Make(v.Graph, v.Live))
	if b.unready == nil && nodes.Settled {
		spec, _ := nodes.Spec.(blueprint.KubernetesNodes)
		b.nodesDown = len(spec.Ready) < len(v.Estate.Nodes())
		b.unready = map[string]bool{}
		for _, a := range applications {
			b.unready[a.Step.Name] = v.unreadiness(a) != ""
		}
	}

	broken := map[string]string{}
	for name, err := range v.AddOns.Wanted.LeftOut {
		why, _ := outcome.Explain(err)
		broken[name] = plan.Unreadable + ": " + why
	}
	for _, a := range applications {
		name := a.Step.Name
		why := cmp.Or(broken[name], b.failed[name], v.obstacle(a))
		if mayRecover := b.nodesDown && a.Op == plan.Wait; b.unready[name] && !mayRecover {
			why = cmp.Or(why, v.unreadiness(a))
		}
		if why != "" {
			broken[name] = why
		}
	}

	v.addDependents(broken, applications)
	maps.Copy(broken, blocked)
	b.leftOut = broken
	return broken
}

// tolerate wraps the layer of add-ons. It records the failure of an application instead of returning it, unless the
// run has made the application unready.
func (b *BrokenApplications) tolerate(v *Survey, addOns run.Executor) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		name := a.Step.Name
		if a.Step.Kind != blueprint.KindAddOn || !addons.IsApplication(v.Estate, name) {
			return addOns.Apply(ctx, a, known)
		}

		b.mu.Lock()
		wasUnready, neverSeen := b.unready[name], b.unready == nil
		b.mu.Unlock()

		limited := ctx
		if wasUnready && a.Op == plan.Wait {
			var cancel context.CancelFunc
			limited, cancel = context.WithTimeout(ctx, forRecovery+v.AddOns.ExtraPullTime)
			defer cancel()
		}

		seen, err := addOns.Apply(limited, a, known)
		if err == nil || ctx.Err() != nil || (!wasUnready && !neverSeen && !v.AddOns.IsReady(ctx, name)) {
			return seen, err
		}

		why, _ := outcome.Explain(err)
		if limited.Err() != nil {
			why = cmp.Or(v.unreadiness(a), why)
		}
		b.fail(name, why)
		return plan.Observed{Step: a.Step.ID, Status: "left out", Settled: true, Spec: a.Step.Spec}, nil
	}
}

func (b *BrokenApplications) fail(name, why string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.failed == nil {
		b.failed = map[string]string{}
	}
	b.failed[name] = why
}
