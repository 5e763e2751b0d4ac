package run

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Two steps wait for a third one of their lane, and each needs longer to find that out than it then pauses.
func TestSlowPostponedStepsLeaveTheLaneToTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p plan.Plan
		for _, id := range []string{"first", "second", "sick", "last"} {
			step := blueprint.Step{ID: id, Kind: blueprint.KindVPC}
			p.Actions = append(p.Actions, plan.Action{Step: step, Op: plan.Update, Lane: plan.Lane{Name: "a", Width: 1}})
		}

		var done []string
		attempts := 0
		apply := Func(func(_ context.Context, a plan.Action, _ plan.Known) (plan.Observed, error) {
			time.Sleep(time.Minute) // the clock of synctest is simulated
			attempts++
			switch {
			case attempts > 100:
				return plan.Observed{}, errors.New("the steps take turns for ever")
			case len(done) == 0 && a.Step.ID != "sick":
				return plan.Observed{}, &plan.Later{Again: time.Second}
			}
			done = append(done, a.Step.ID)
			return plan.Observed{}, nil
		})

		err := New(p, plan.Live{}).Run(t.Context(), func(blueprint.Kind) Executor { return apply }, func(Event) {})
		if err != nil || strings.Join(done, " ") != "sick first second last" {
			t.Errorf("done: %v (%v)", done, err)
		}
	})
}
