package maintain

import (
	"context"
	"slices"
	"strings"
	"testing"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/round"
	"bastide/internal/edge"
	"bastide/internal/outcome/problem"
)

func TestADeadSiteIsAnAlertUntilItIsReadyAndHoldsUpNoUpgrade(t *testing.T) {
	s := newSite(t)
	play := func(report edge.Report) round.Result {
		return runTasks(t.Context(), roundOf(s.estate), func(_ context.Context, r *round.Round) error {
			r.Origins.Role = alert.Admin
			st := s.status(alert.Admin)
			st.Edge = report
			judge(r, st, lockReading{}, func() lockReading { return lockReading{} })
			return nil
		}, nil)
	}
	down := problem.Problem{Cause: problem.HostUnserved, Subject: "the application of app.example.org", InApplication: true}
	outages := map[string]edge.Outage{down.Subject: {}}
	dead := play(edge.Report{Failed: []problem.Problem{down}, Outages: outages})
	all := alertsOf(dead, strings.Clone)
	if len(all) != 1 || slices.ContainsFunc(dead.Problems, blocksUpgrades) {
		t.Fatalf("%+v", all)
	}
	if sees(play(edge.Report{Outages: outages}), all[0]) {
		t.Error("a new pod ends the alert before it is ready")
	}
	if !sees(play(edge.Report{}), all[0]) {
		t.Error("a ready pod does not end the alert")
	}
}
