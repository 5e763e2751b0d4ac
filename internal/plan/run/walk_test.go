package run

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/tier"
)

// recorder is an executor that records the order of its calls.
type recorder struct {
	mu    sync.Mutex
	began []string
	ended map[string]bool
	fail  map[string]error
	hook  func(ctx context.Context, id string) error
	early []string // steps that started before the steps that they need had ended
}

func (r *recorder) Apply(ctx context.Context, a plan.Action, _ plan.Known) (plan.Observed, error) {
	r.mu.Lock()
	r.began = append(r.began, a.Step.ID)
	for _, n := range a.Step.Needs {
		if !r.ended[n] {
			r.early = append(r.early, a.Step.ID+" before "+n)
		}
	}
	err := r.fail[a.Step.ID]
	r.mu.Unlock()
	if err == nil && r.hook != nil {
		err = r.hook(ctx, a.Step.ID)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil {
		r.ended[a.Step.ID] = true
	}
	return plan.Observed{Step: a.Step.ID}, err
}

func chain(ids ...string) plan.Plan {
	var p plan.Plan
	for i, id := range ids {
		s := blueprint.Step{ID: id, Kind: blueprint.KindVPC}
		if i > 0 {
			s.Needs = []string{ids[i-1]}
		}
		p.Actions = append(p.Actions, plan.Action{Step: s, Op: plan.Create})
	}
	return p
}

func walkWith(ctx context.Context, p plan.Plan, r *recorder) (map[string]Phase, error) {
	phases := map[string]Phase{}
	err := New(p, plan.Live{}).Run(ctx, func(blueprint.Kind) Executor { return r }, func(e Event) { phases[e.Step.ID] = e.Phase })
	return phases, err
}

func TestFirstFailureSkipsTheRest(t *testing.T) {
	r := &recorder{ended: map[string]bool{}, fail: map[string]error{"b": errors.New("no stock")}}
	phases, err := walkWith(t.Context(), chain("a", "b", "c"), r)
	if err == nil || !strings.Contains(err.Error(), "b: no stock") {
		t.Fatalf("got error %v, want one that names b", err)
	}
	want := map[string]Phase{"a": Finished, "b": Broke, "c": Skipped}
	if fmt.Sprint(phases) != fmt.Sprint(want) {
		t.Fatalf("got phases %v, want %v", phases, want)
	}
}

func TestAStepThatCanNeverStartFailsTheRun(t *testing.T) {
	p := chain("a", "b")
	p.Actions = p.Actions[1:]
	if phases, err := walkWith(t.Context(), p, &recorder{}); err == nil {
		t.Errorf("the run passes with %v", phases)
	}
}

func TestInterruptedRun(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	r := &recorder{ended: map[string]bool{}, hook: func(ctx context.Context, id string) error {
		if id == "b" {
			cancel()
			<-ctx.Done()
			return ctx.Err()
		}
		return nil
	}}
	_, err := walkWith(ctx, chain("a", "b", "c"), r)
	if outcome.CodeOf(err) != outcome.Interrupted {
		t.Fatalf("got %v with code %d, want code %d", err, outcome.CodeOf(err), outcome.Interrupted)
	}
}

func TestRefusedPlanStartsNothing(t *testing.T) {
	p := chain("a", "b")
	p.Actions[1].Op = plan.Refuse
	r := &recorder{ended: map[string]bool{}}
	_, err := walkWith(t.Context(), p, r)
	if outcome.CodeOf(err) != outcome.Refused || len(r.began) != 0 {
		t.Fatalf("got %v after steps %v, want a refusal before any step", err, r.began)
	}
}

// In any graph, a step starts after all steps that it needs. Without a failure, each step runs
// once.
func TestOrderOfAnyGraph(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(0, 40).Draw(t, "steps")
		var p plan.Plan
		r := &recorder{ended: map[string]bool{}}
		runs := 0
		for i := range n {
			s := blueprint.Step{ID: fmt.Sprint("s", i), Kind: blueprint.KindVPC}
			for j := range i {
				if rapid.IntRange(0, 4).Draw(t, "edge") == 0 {
					s.Needs = append(s.Needs, fmt.Sprint("s", j))
				}
			}
			op := rapid.SampledFrom([]plan.Op{plan.Create, plan.Update, plan.Wait, plan.Keep}).Draw(t, "op")
			if op == plan.Keep {
				r.ended[s.ID] = true
			} else {
				runs++
			}
			p.Actions = append(p.Actions, plan.Action{Step: s, Op: op})
		}
		if _, err := walkWith(context.Background(), p, r); err != nil {
			t.Fatal(err)
		}
		if len(r.early) > 0 || len(r.began) != runs {
			t.Fatalf("started early: %v; ran %d steps, want %d", r.early, len(r.began), runs)
		}
	})
}

// A step that was skipped because another one failed is not a failure, whichever result comes
// first.
func TestErrorNamesOnlyTheCause(t *testing.T) {
	p := plan.Plan{}
	for _, id := range []string{"cause", "consequence"} {
		p.Actions = append(p.Actions, plan.Action{Step: blueprint.Step{ID: id, Kind: blueprint.KindVPC}, Op: plan.Create})
	}
	told := make(chan struct{})
	r := &recorder{ended: map[string]bool{}, hook: func(_ context.Context, id string) error {
		if id == "consequence" {
			return fmt.Errorf("left alone: %w", plan.ErrNotBegun)
		}
		<-told
		return errors.New("broken")
	}}
	skipped := ""
	err := New(p, plan.Live{}).Run(t.Context(), func(blueprint.Kind) Executor { return r }, func(e Event) {
		if e.Phase == Skipped {
			skipped = e.Step.ID
			close(told)
		}
	})
	if err == nil || err.Error() != "cause: broken" || skipped != "consequence" {
		t.Errorf("%v; skipped: %q", err, skipped)
	}
}

// Only so many steps of a lane run at a time. Those that wait for it do not count as running and do not
// block other steps.
func TestLaneHasAWidth(t *testing.T) {
	for _, width := range []int{1, 3} {
		t.Run(fmt.Sprint(width), func(t *testing.T) { testLane(t, width) })
	}
}

func testLane(t *testing.T, width int) {
	p := plan.Plan{}
	for i := range 3 * Width {
		p.Actions = append(p.Actions, plan.Action{Step: blueprint.Step{ID: fmt.Sprint("rolls", i), Kind: blueprint.KindVPC}, Op: plan.Update, Lane: plan.Lane{Name: "a", Width: width}})
	}
	p.Actions = append(p.Actions, plan.Action{Step: blueprint.Step{ID: "other", Kind: blueprint.KindVPC}, Op: plan.Create})
	var running, most atomic.Int32
	other, full := make(chan struct{}), make(chan struct{})
	var once sync.Once
	r := &recorder{ended: map[string]bool{}, hook: func(_ context.Context, id string) error {
		if id == "other" {
			close(other)
			return nil
		}
		now := running.Add(1)
		defer running.Add(-1)
		if most.Store(max(most.Load(), now)); int(now) == width {
			once.Do(func() { close(full) })
		}
		<-other
		<-full
		return nil
	}}
	shown := 0
	err := New(p, plan.Live{}).Run(t.Context(), func(blueprint.Kind) Executor { return r }, func(e Event) {
		if e.Phase == Started {
			shown++
		} else {
			shown--
		}
		if shown > width+1 {
			t.Errorf("%d steps are shown as running", shown)
		}
	})
	if err != nil || int(most.Load()) != width || len(r.ended) != len(p.Actions) {
		t.Errorf("%v; %d at the same time, %d done", err, most.Load(), len(r.ended))
	}
}

// A step may let the others of its lane go first. A step that turns out to need a lane waits for
// it.
func TestPostponedStep(t *testing.T) {
	p := plan.Plan{}
	for _, id := range []string{"well", "sick", "laneless"} {
		p.Actions = append(p.Actions, plan.Action{Step: blueprint.Step{ID: id, Kind: blueprint.KindVPC}, Op: plan.Update, Lane: plan.Lane{Name: "a", Width: 1}})
	}
	p.Actions[2].Lane = plan.Lane{}
	var r *recorder
	asked := 0
	r = &recorder{ended: map[string]bool{}, hook: func(_ context.Context, id string) error {
		r.mu.Lock()
		defer r.mu.Unlock()
		if id == "laneless" {
			if asked++; asked == 1 {
				return &plan.Later{Lane: plan.Lane{Name: "a", Width: 1}}
			}
		}
		if id == "well" && !r.ended["sick"] {
			return fmt.Errorf("not yet: %w", &plan.Later{Again: time.Hour})
		}
		return nil
	}}
	started := 0
	err := New(p, plan.Live{}).Run(t.Context(), func(blueprint.Kind) Executor { return r }, func(e Event) {
		if e.Phase == Started {
			started++
		}
	})
	if err != nil || len(r.ended) != 3 || asked != 2 || started != 3 {
		t.Errorf("%v; ended: %v; started %d times", err, r.ended, started)
	}
}

// A postponed step does not wait for one that will never run.
func TestPostponedStepAfterAFailure(t *testing.T) {
	p := chain("server", "machine")
	p.Actions = append(p.Actions, plan.Action{Step: blueprint.Step{ID: "waits", Kind: blueprint.KindVPC}, Op: plan.Update, Lane: plan.Lane{Name: "a", Width: 1}})
	waits := make(chan struct{})
	r := &recorder{ended: map[string]bool{}, hook: func(_ context.Context, id string) error {
		if id == "waits" {
			defer close(waits)
			return &plan.Later{Again: time.Hour}
		}
		<-waits
		return errors.New("no stock")
	}}
	phases, err := walkWith(t.Context(), p, r)
	if err == nil || err.Error() != "server: no stock" || phases["waits"] != Skipped {
		t.Errorf("%v; %v", err, phases)
	}
}
