package operation_test

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"

	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/store"
)

// publishing is a lock that keeps what it would say in the bucket.
type publishing struct {
	locker
	next, written store.Changing
}

func (l *publishing) SetChanging(c store.Changing) { l.next = c }
func (l *publishing) Renew(context.Context)        { l.written = l.next }

func (l *publishing) Hold(ctx context.Context) (context.Context, operation.Lock, error) {
	return ctx, l, nil
}

func named(c store.Changing) string {
	names := slices.Sorted(maps.Keys(c.Nodes))
	if !c.Kubernetes.IsZero() {
		names = append(names, "Kubernetes")
	}
	return strings.Join(names, " ")
}

// thinking notes what the lock comes to say while a question is open.
type thinking struct {
	user
	lock *publishing
}

func (u *thinking) Confirm(context.Context, string) error {
	u.note("question: " + named(u.lock.next) + strings.Join(u.lock.next.Steps, " "))
	return nil
}

func TestTheLockNamesTheNodesThatChangeNow(t *testing.T) {
	inTurn := func(op plan.Op, kind blueprint.Kind, node string) plan.Action {
		return plan.Action{Step: blueprint.Step{ID: blueprint.ID(kind, node), Kind: kind, Node: node}, Op: op, Lane: plan.Rebooting}
	}
	rolling := []plan.Action{inTurn(plan.Update, blueprint.KindTalos, "a"), inTurn(plan.Update, blueprint.KindTalos, "b"),
		inTurn(plan.Wait, blueprint.KindMachine, "dead"), inTurn(plan.Update, blueprint.KindKubernetes, "")}
	removing := []plan.Action{inTurn(plan.Delete, blueprint.KindRemovedNode, "a")}
	creating := []plan.Action{inTurn(plan.Update, blueprint.KindAddOn, ""), inTurn(plan.Create, blueprint.KindServer, "c")}
	plans := [][]plan.Action{rolling, rolling, removing, creating}

	lock := &publishing{}
	u := &thinking{lock: lock}
	step := run.Func(func(_ context.Context, a plan.Action, _ plan.Known) (plan.Observed, error) {
		u.note(a.Step.ID + ": " + named(lock.written))
		if !slices.Contains(lock.written.Steps, a.Step.ID) {
			t.Errorf("the lock does not have the step %s", a.Step.ID)
		}
		return plan.Observed{}, nil
	})
	look := func(context.Context) (p plan.Plan, _ error) {
		p.Actions, plans = plans[0], plans[1:]
		return p, nil
	}
	err := operation.Run(t.Context(), lock, u, look, func(_ context.Context, p plan.Plan) (*operation.Proposal, error) {
		apply := func(ctx context.Context, report operation.Report) error {
			return run.New(p, plan.Live{}).Run(ctx, func(blueprint.Kind) run.Executor { return step }, report)
		}
		return &operation.Proposal{Plan: p, Question: "?", More: len(plans) > 0, Apply: apply}, nil
	})
	want := []string{
		"question: ", "talos/a: a", "talos/b: b", "machine/dead: b", "kubernetes/: Kubernetes", // b goes with the next renewal
		"question: ", "removed-node/a: a",
		"question: ", "add-on/: a c", "server/c: a c",
	}
	if have := slices.DeleteFunc(u.trace, func(line string) bool { return line == "begun" }); err != nil || !slices.Equal(have, want) {
		t.Errorf("%q, want %q: %v", have, want, err)
	}
}
