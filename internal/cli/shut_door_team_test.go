package cli_test

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

func withShutTalosAPI(t *testing.T) *stage {
	s := stageOf(t, "../../test/e2e/testdata/estates/public")
	up := s.admittedElsewhere()
	s.applyWayIn(up)
	s.must(up.Close())
	return s
}

var onDemandForms = map[string]struct {
	stage    func(*testing.T) *stage
	wantOpen func(s *stage, open bool, when string)
}{
	"private": {withShutDoor, (*stage).wantBastion},
	"public":  {withShutTalosAPI, (*stage).wantTalosPort},
}

// unguardedCloud may change the way to the nodes without the lock, as that of a porter does.
func (s *stage) unguardedCloud(of *session.Session) *scaleway.Cloud {
	s.Helper()
	o := of.API()
	o.Decorators = nil
	cloud, _, err := scaleway.New(s.Context(), o)
	s.must(err)
	return cloud
}

// openedSwitch opens the way as a command does, and leaves it open.
func (s *stage) openedSwitch() scaleway.Switch {
	s.Helper()
	way := scaleway.NewSwitch(s.unguardedCloud(s.openOnDemand()))
	s.must(way.Open(s.Context()))
	return way
}

// admittedFromAnotherRange is a command on another machine, whose file has other admin.cidrs.
func (s *stage) admittedFromAnotherRange() *session.Session {
	s.Helper()
	s.Setenv("TMPDIR", s.TempDir())
	opened := s.openOnDemand()
	opened.Estate.Admin.CIDRs[0].Prefix = netip.MustParsePrefix("203.0.113.9/32")
	s.must(opened.Admit(s.Context()))
	return opened
}

func TestShutDoorDoesNotReopenToARevokedRange(t *testing.T) {
	for name, form := range onDemandForms {
		t.Run(name, func(t *testing.T) {
			s := form.stage(t)
			old := s.openedSwitch()
			up := s.admittedFromAnotherRange()
			s.applyWayIn(up)
			s.must(up.Close())

			if reopened, _ := old.Reopen(t.Context(), false); reopened {
				t.Error("the old command opened the way again")
			}
			form.wantOpen(s, false, "after the range was revoked")

			s.openedSwitch()
			if s.cloudOf(up).Plan().OpensDoor().Empty() {
				t.Error("the range of an old checkout is not drift")
			}
		})
	}
}

func TestARunningWatchDoesNotReopenToARevokedRange(t *testing.T) {
	for name, form := range onDemandForms {
		t.Run(name, func(t *testing.T) {
			s := form.stage(t)
			cloud := s.unguardedCloud(s.openOnDemand())
			var watch scaleway.Openings
			for range 2 {
				round := watch.Switch(cloud)
				s.must(round.Open(t.Context()))
				form.wantOpen(s, true, "in an ordinary round")
				s.must(round.Shut(t.Context()))
			}

			up := s.admittedFromAnotherRange()
			s.applyWayIn(up)
			s.must(up.Close())

			t.Log(watch.Switch(cloud).Open(t.Context())) // only a bastion refuses; a security group omits the range
			form.wantOpen(s, false, "in the round after the range was revoked")

			pulled := s.unguardedCloud(up)
			s.must(watch.Switch(pulled).Open(t.Context()))
		})
	}
}

func TestShutDoorReturnsToTheRangesOfTheRunWithTheLock(t *testing.T) {
	s := withShutDoor(t)
	run, reopened := s.watchedOnDemand()
	s.must(run.Admit(t.Context()))
	ctx, lock, err := run.Lock(t.Context())
	s.must(err)

	old := s.admittedFromAnotherRange()
	<-reopened.Done()
	s.must(old.Close())
	s.wantBastion(true, "after a command from an old checkout")

	lock.Release(ctx, nil)
	s.must(run.Close())
}

func TestShutDoorStaysOpenForTheAppliedRanges(t *testing.T) {
	s := withShutDoor(t)
	door := s.openOnDemand()
	s.must(door.Admit(t.Context()))

	old := s.openOnDemand()
	old.Estate.Admin.CIDRs[0].Prefix = netip.MustParsePrefix("203.0.113.9/32")
	s.must(old.Admit(t.Context()))
	var allowed []netip.Prefix
	for _, it := range s.cloudOf(door).Inventory.Items {
		if g, isGateway := it.Spec.(blueprint.Gateway); isGateway {
			allowed = g.BastionAllowed
		}
	}
	if !slices.Contains(allowed, door.Estate.Admin.CIDRs[0].Prefix) || !slices.Contains(allowed, old.Estate.Admin.CIDRs[0].Prefix) {
		t.Errorf("while both commands run, the bastion allows %v", allowed)
	}

	s.must(old.Close())
	s.wantBastion(true, "after the command from an old checkout")
	s.must(door.Close())
	s.wantBastion(false, "after both")
}

// An old checkout has such a file, and so can the successor of an estate that destroy retires.
func TestShutDoorOpensForAFileWithAlways(t *testing.T) {
	s := withShutDoor(t)
	old := s.openOnDemand()
	old.Estate.Admin.TalosAPI = estate.TalosAPIAlways

	_, err := old.Door(t.Context(), s.cloudOf(old))
	s.must(err)
	s.wantBastion(true, "during the command")

	s.must(old.Close())
	s.wantBastion(false, "after it")
}

func TestShutDoorIsShutByAFailedDestroy(t *testing.T) {
	for name, form := range onDemandForms {
		t.Run(name, func(t *testing.T) {
			s := form.stage(t)
			file := filepath.Join(s.Env, "estate.yaml")
			text, err := os.ReadFile(file)
			s.must(err)
			s.must(os.WriteFile(file, []byte(strings.Replace(string(text), "\nadmin:\n", "\nadmin:\n  talosApi: onDemand\n", 1)), 0o600))

			s.openedSwitch()
			s.regionBehaves(`http:
- {method: DELETE, path: "/vpc-gw/**", status: 403, body: {type: permissions_denied}}
- {method: DELETE, path: "/instance/v1/zones/*/security_groups/*", status: 403, body: {type: permissions_denied}}`)
			if code, said := s.run("destroy", s.Env, "--yes"); code != outcome.Failed {
				t.Fatalf("destroy exits with %d: %s", code, said)
			}
			form.wantOpen(s, false, "after destroy failed")
		})
	}
}

func TestShutDoorIsNotLeftToASuccessor(t *testing.T) {
	s := withShutDoor(t)
	successor := s.openOnDemand()
	successor.Estate.Scaleway.Region = "nl-ams"
	successor.Estate.Scaleway.Zones = []string{"nl-ams-1"}
	s.must(successor.Admit(t.Context()))

	old := s.openOnDemand()
	s.must(old.Admit(t.Context()))
	s.must(old.Close())
	s.wantBastion(false, "while a command of the rebuilt estate runs")
	s.must(successor.Close())
}

func TestShutDoorFailureIsToldByAMutedSession(t *testing.T) {
	s := withShutDoor(t)
	plain := s.openOnDemand()
	var said string
	c := plain.Config()
	c.Notice = func(text string) { said += text }
	c.Outer = session.New(plain.Estate, c)
	c.Notice = func(string) {}
	muted := session.New(plain.Estate, c)
	s.must(muted.Admit(t.Context()))

	s.regionBehaves(`http: [{method: PUT, path: "/vpc-gw/**", status: 403, body: {type: permissions_denied}}]`)
	s.must(muted.Close())
	if !strings.Contains(said, "might stay open") {
		t.Errorf("the command says %q", said)
	}
}

func TestShutDoorThatStaysOpenFailsTheCommand(t *testing.T) {
	s := withShutDoor(t)
	s.openedSwitch()
	s.regionBehaves(`http: [{method: PUT, path: "/vpc-gw/**", status: 403, body: {type: permissions_denied}}]`)

	code, said := s.run("door", s.Env, "--", "true")
	if code != outcome.Failed || !strings.Contains(said, "-- true`, using an API key with VPCGatewayFullAccess") {
		t.Fatalf("door exits with %d, want a failure that says how to shut the door: %s", code, said)
	}

	s.regionBehaves("http: []")
	_, said = s.run("door", s.Env, "--", "true")
	s.wantBastion(false, "after the advised command, which said: "+said)
}
