package up

import (
	"context"
	"errors"
	"testing"

	"bastide/internal/command/backup/restorepoint"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/test/dataloss/estatetest"
)

func TestAPlanShowsAnUpgradeApartFromItsOwnSteps(t *testing.T) {
	withEstate(t, func(w world) {
		for version, upgrades := range map[string]bool{"1.35.12": false, "1.36.3": true} {
			w.Patch("kubernetes: {version: " + version + "}")
			if p := w.plan(Options{}); !p.Empty() || (p.Upgrade != nil) != upgrades {
				w.Errorf("%s: got %q and the upgrade %v, want no step, and an upgrade: %t", version, changesIn(p), p.Upgrade, upgrades)
			}
		}
	})
}

// interruptAfter is a display that interrupts the command when an activity ends.
type interruptAfter struct {
	activity.Display
	what   string
	cancel func()
}

func (d interruptAfter) Begin(what string) (end func()) {
	if what == d.what {
		return d.cancel
	}
	return func() {}
}

func TestAPlanThatIsInterruptedInItsChecksShowsNothing(t *testing.T) {
	withEstate(t, func(w world) {
		ctx, cancel := context.WithCancel(w.Context())
		defer cancel()
		ctx = activity.With(ctx, interruptAfter{what: "reading the nodes", cancel: cancel})

		p, err := Plan(ctx, w.Open(), "", Options{})
		if !errors.Is(err, context.Canceled) || p.Estate != "" {
			w.Errorf("got a plan for %q with the error %v, want only the interruption", p.Estate, err)
		}
	})
}

func TestPlanAndUpRefuseAnEmptyClusterInPlaceOfASavedOne(t *testing.T) {
	withEstate(t, func(w world) {
		_, err := restorepoint.Create(w.Context(), w.Open())
		w.Must(err)
		w.Cluster.LoseEtcd()

		w.WantError(w.planError(Options{}), outcome.Refused, "would begin an empty cluster")
		w.WantError(w.upError(Options{}), outcome.Refused, "would begin an empty cluster")

		w.plan(Options{NewCluster: true})
		w.up(Options{NewCluster: true})
		w.wantNothingToDo()
	}, estatetest.Backups)
}

func TestAPlanBlamesTheAccessOnlyForUnknownSteps(t *testing.T) {
	refusal := errors.New("a check refuses")
	noAccess := errors.New("the bastion is off")
	for _, c := range []struct {
		op            plan.Op
		refusal, want error
	}{
		{plan.Update, nil, nil},
		{plan.Update, refusal, refusal},
		{plan.Unknown, nil, noAccess},
		{plan.Unknown, refusal, refusal},
	} {
		v := &operation.Survey{Survey: &session.Survey{Estate: &estate.Estate{}, NoAccess: noAccess}, Planned: planWith(c.op, blueprint.KindMachine)}
		if err := planError(v, c.refusal); !errors.Is(err, c.want) {
			t.Errorf("%s with the refusal %v: got %v, want %v", c.op, c.refusal, err, c.want)
		}
	}
}

func TestUpCreatesNoNodeThatStrangersCanReach(t *testing.T) {
	withFile(t, func(w world) {
		w.Patch("admin: {cidrs: [0.0.0.0/0], openToTheWorld: true}")
		w.WantError(w.planError(Options{}), outcome.Refused, "admin.admitCaller")
		w.WantError(w.upError(Options{}), outcome.Refused, "could configure staging-cp-1, staging-web-1")

		w.Patch("admin: {cidrs: [198.51.100.7/32], openToTheWorld: null}")
		w.plan(Options{})
	}, "network: {mode: public, cidr: null}")
}
