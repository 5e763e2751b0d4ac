package maintain

import (
	"context"
	"strings"
	"testing"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/round"
	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
)

func TestThePodAndAnAdminShareAlerts(t *testing.T) {
	for _, c := range []struct {
		finder             alert.Role
		cause              problem.Cause
		podEnds, adminEnds bool
	}{
		{alert.Admin, problem.MemberDown, true, true},
		{alert.InCluster, problem.MemberDown, true, true},
		{alert.Admin, problem.PodLate, true, true},
		{alert.Admin, problem.PodFailing, false, true},
		{alert.Admin, problem.StepWaiting, false, true},
		{alert.Reader, problem.DiffersFromFile, false, true},
		{alert.Admin, problem.CopyLate, false, true},
		{alert.Admin, problem.RotationDue, false, true},
		{alert.Admin, problem.StatusUnread, false, true},
		{alert.InCluster, problem.StatusUnread, true, false},
		{alert.InCluster, problem.TaskFailed, true, false},
		{alert.InCluster, problem.PodOutdated, true, false},
	} {
		found := round.Result{Problems: []problem.Problem{{Cause: c.cause}}, Origins: round.Origins{Role: c.finder}}
		open := alertsOf(found, strings.Clone)[0]
		ends := func(role alert.Role, hasPod bool) bool {
			return sees(round.Result{Read: true, SawAll: true, Origins: round.Origins{Role: role, HasPod: hasPod}}, open)
		}
		if ends(alert.InCluster, true) != c.podEnds || ends(alert.Admin, true) != c.adminEnds || !ends(alert.Admin, false) {
			t.Errorf("the wrong round ends %s that %s has found", c.cause, c.finder)
		}
	}
}

func TestAChangeNeedsAllItsRights(t *testing.T) {
	r := roundOf(&estate.Estate{})
	r.Rights = round.BackUp | round.Reboot
	for _, needs := range []round.Rights{round.Reboot, round.ChangeNodes, round.BackUp | round.Copy} {
		if _, err := r.Act(t.Context(), needs, "work", func(context.Context) error { return nil }); err != nil {
			t.Fatal(err)
		}
	}
	if got := told(r); got != "done:work needs-admin:work needs-admin:work" {
		t.Error(got)
	}
}

func TestNoOtherMachineHidesThePodsSilence(t *testing.T) {
	e := &estate.Estate{Maintenance: estate.Maintenance{InCluster: true, Alerts: estate.Alerts{Heartbeat: "${BEAT}"}}}
	for own, want := range map[string]int{"": 0, "https://beats.example.org/own": 1} {
		s := session.New(e, session.Config{LookupEnv: func(string) (string, bool) { return own, true }})
		if usable, unusable := receivers(t.Context(), s, false); len(usable) != want || len(unusable) > 0 {
			t.Errorf("with %q, it has %v and %v", own, usable, unusable)
		}
	}
}
