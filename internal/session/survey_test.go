package session_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/test/dataloss/estatetest"
)

func TestASurveyComparesTheFileWithTheEstate(t *testing.T) {
	withFile(t, func(w world) {
		for _, exists := range []bool{false, true} {
			if exists {
				w.up()
			}

			same := func(_ context.Context, v *session.Survey) *session.Survey { return v }
			withNodes := &session.Early[session.Survey]{Stage: session.WithNodes, Read: same}
			withAddOns := &session.Early[session.Survey]{Stage: session.WithAddOns, Read: same}
			v := w.survey(session.Request{Early: []session.EarlyReading{withNodes, withAddOns}})
			defer withNodes.Stop()
			w.wantBool("the plan is empty", v.Plan().Empty(), exists)
			w.wantBool("etcd works", v.Etcd.Works(), exists)
			w.wantBool("a reading begins with the nodes", withNodes.Result(context.Background()) != nil, exists)
			w.wantBool("a reading begins with the add-ons", withAddOns.Result(context.Background()) == v, true)
			w.WantNo("throw-away", v.Plan().Notes...)
			w.WantNo("autoscale", v.Plan().Notes...)
			w.WantNo("staging-web-1", v.Plan().Pending...)
		}

		for pool, want := range map[string]string{
			"type: PLAY2-MICRO, zones: [fr-par-2]": "staging-web-1 is in fr-par-1, and the file puts it into fr-par-2",
			"type: PLAY2-MICRO, maxCount: 3":       "may grow the pool web to 3 nodes",
		} {
			w.Patch("pools: [{name: web, count: 1, " + pool + "}]")
			p := w.cloud(w.Open()).Plan()
			w.Want(want, slices.Concat(p.Pending, p.Notes)...)
		}

		refuse := func(*session.Survey) error { return outcome.Refuse("Amend refuses", "", "") }
		w.WantError(w.surveyError(session.Request{Amend: refuse}), outcome.Refused, "Amend refuses")
	})
}

func TestASurveyNamesAllMissingRights(t *testing.T) {
	withFile(t, func(w world) {
		w.Faults(denied("^/(lb|vpc-gw)/"))
		said := fmt.Sprint(w.surveyError(session.Request{}))
		w.Want("LoadBalancers", said)
		w.Want("VPCGateway", said)
	})
}

func TestOnlyAChangeNeedsAProductThatTheFileDoesNotUse(t *testing.T) {
	withFile(t, func(w world) {
		w.Faults(`{path: "~^/rdb/", status: 503}`)
		w.wantBool("a survey for a change fails", w.surveyError(session.Request{}) != nil, true)

		w.Patch(estatetest.Database)
		for purpose, warns := range map[session.Purpose]bool{session.ForStatus: false, session.ForChecks: false, session.ForRestore: true} {
			v := w.survey(session.Request{Purpose: purpose})
			w.WantIf(warns, "going on without Managed Databases", w.User.Heard())
			w.wantBool("the database is left out", v.LeftOut(blueprint.Step{Kind: blueprint.KindPostgres}) != nil, true)
			w.wantBool("a server is left out", v.LeftOut(blueprint.Step{Kind: blueprint.KindServer}) != nil, false)
		}
	})
}
