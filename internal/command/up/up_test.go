package up

import (
	"slices"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

func TestUpCreatesTheEstateOnceAndOnlyWithConsent(t *testing.T) {
	withFile(t, func(w world) {
		w.decline(Options{})
		w.WantNo("might still have access", w.User.Heard())
		w.WantError(w.upError(Options{Approved: "another"}), outcome.Refused, "approved")

		p := w.plan(Options{})
		w.Want("create server/staging-cp-1", changesIn(p)...)
		if result := w.up(Options{Approved: p.ID()}); len(result.Checks) == 0 || len(result.Failed()) > 0 {
			w.Errorf("want checks that all pass, got %+v", result.Checks)
		}

		w.wantNothingToDo()
		w.up(Options{})
		w.WantNo("confirm:", w.User.Heard())
		w.WantError(w.upError(Options{TTL: time.Hour}), outcome.Refused, "it was created without --ttl")

		w.Patch("protected: true")
		w.WantError(w.upError(Options{TTL: time.Hour}), outcome.Refused, "the file says protected: true")
		w.up(Options{})
		if protected, err := w.Bucket().Protected(w.Context()); err != nil || !protected {
			w.Errorf("want the protection in the bucket, got %t, %v", protected, err)
		}
	})
}

func TestAnExpiredEstateNeedsANewDeadline(t *testing.T) {
	withFile(t, func(w world) {
		for _, exists := range []bool{false, true} {
			want := time.Now().Add(time.Hour).Truncate(time.Second)
			w.up(Options{TTL: time.Hour})
			w.WantIf(exists, "Change the deadline?", w.User.Heard())

			w.up(Options{})
			if got := w.look().Inventory.Expires; !got.Equal(want) {
				w.Errorf("the deadline is %s, want %s", got, want)
			}

			time.Sleep(2 * time.Hour)
			w.WantError(w.upError(Options{}), outcome.Refused, "expired on")
			w.WantError(w.planError(Options{}), outcome.Refused, "expired on")
		}
	})
}

func TestAnEstateExistsWithAServerOrItsNetwork(t *testing.T) {
	withFile(t, func(w world) {
		v := w.look()
		v.Live.Steps["ssh-key/admin"] = plan.Observed{}
		if estateExists(v) {
			w.Error("want no estate with only an SSH key")
		}

		v.Inventory.Items = []scaleway.Item{{Kind: blueprint.KindServer}}
		if !estateExists(v) {
			w.Error("want an estate with a server")
		}

		v.Inventory.Items = nil
		v.Live.Steps["vpc/staging"] = plan.Observed{}
		v.Live.Steps["private-network/staging"] = plan.Observed{}
		if !estateExists(v) {
			w.Error("want an estate with a network")
		}
	})
}

func TestTryIsRefusedOnlyIfAMachineConfigurationNeedsAReboot(t *testing.T) {
	for _, c := range []struct {
		try        time.Duration
		kind       blueprint.Kind
		disruption plan.Disruption
		want       outcome.Code
	}{
		{time.Minute, blueprint.KindMachine, plan.Reboot, outcome.Refused},
		{0, blueprint.KindMachine, plan.Reboot, outcome.Done},
		{time.Minute, blueprint.KindServer, plan.Reboot, outcome.Done},
		{time.Minute, blueprint.KindMachine, plan.None, outcome.Done},
	} {
		p := planWith(plan.Update, c.kind)
		p.Actions[0].Disruption = c.disruption
		u := &up{Options: Options{Try: c.try}}
		if err := u.permit(p); outcome.CodeOf(err) != c.want {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestOnlyUnfrozenMetalIsReinstalled(t *testing.T) {
	e := &estate.Estate{Name: "staging", Frozen: []string{"staging-big-2"},
		Pools: []estate.Pool{{Name: "web", Count: 1}, {Name: "big", Count: 2, Metal: &estate.Metal{}}}}
	e.Scaleway.Zones = []string{"fr-par-1"}

	for node, want := range map[string]outcome.Code{
		"staging-big-1": outcome.Done, "staging-big-2": outcome.Refused, "staging-web-1": outcome.Refused,
	} {
		disk := blueprint.ID(blueprint.KindMetalDisk, node)
		v := &session.Survey{Estate: e, Live: plan.Live{Steps: map[string]plan.Observed{disk: {}}}}
		u := &up{Options: Options{Reinstall: []string{node}}}
		if err := u.forgetDisks(v); outcome.CodeOf(err) != want {
			t.Errorf("%s: got %v, want code %d", node, err, want)
		}

		forgotten := len(v.Live.Steps) == 0 && slices.Contains(v.Live.Renewed, disk)
		if want == outcome.Done && !forgotten {
			t.Errorf("%s: want its disk to be written again, got %+v", node, v.Live)
		}
	}
}

func TestAResumedRunDropsTheFlagsWhoseWorkIsDone(t *testing.T) {
	bootstraps := &operation.Survey{Planned: planWith(plan.Create, blueprint.KindEtcdBootstrap)}
	for _, c := range []struct {
		options Options
		last    *operation.Survey
		flags   string
	}{
		{Options{NewCluster: true}, nil, " --new-cluster"},
		{Options{NewCluster: true}, bootstraps, " --new-cluster"},
		{Options{NewCluster: true}, &operation.Survey{}, ""},
		{Options{Reinstall: []string{"a"}, DiskPosition: 1}, nil, " --reinstall a --disk-position 1"},
		{Options{Reinstall: []string{"a"}}, nil, " --reinstall a"},
		{Options{DiskPosition: 1}, nil, ""},
		{Options{AllowOutdated: true}, nil, " --" + operation.OutdatedFlag},
	} {
		u := &up{Options: c.options, Converger: &operation.Converger{Target: named{}, Last: c.last}}
		want := "bastide up env" + c.flags
		if got := u.resume(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
