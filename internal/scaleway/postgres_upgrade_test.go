package scaleway_test

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway"
)

func TestScalewaysOwnUpgradeLosesWrites(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, "{}")
	workflow := &rdb.UpgradeInstanceRequestMajorUpgradeWorkflow{
		UpgradableVersionID: w.rested(w.old).UpgradableVersion[0].ID}
	request := &rdb.UpgradeInstanceRequest{InstanceID: w.old, MajorUpgradeWorkflow: workflow}
	upgraded := must(w.databases().UpgradeInstance(request))(w).ID
	<-w.rows.copied
	w.rows.insert()
	w.rested(upgraded)
	if lost := w.rows.lost(upgraded); lost != 1 {
		t.Errorf("the copy lacks %d rows, want 1", lost)
	}
}

func TestAnUpgradeKeepsEveryRowTheAddressAndThePassword(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, "{}")
	w.estate.Services.Postgres.HighAvailability = true
	w.clone(w.old, "staging-postgres")
	w.did(w.upgrade(t.Context()))
	w.wantServing(newEngine)
	if host := w.application("app").Host; host != w.host || w.rows.acknowledged == 0 || w.rows.refused == 0 {
		t.Errorf("the address is %s, was %s; %d rows were written, %d refused", host, w.host, w.rows.acknowledged,
			w.rows.refused)
	}
}

func TestThePriceOfAnUpgradeIncludesTheFormerInstance(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, "{}")
	_, live := w.upgradePlan()
	g := must(blueprint.Build(w.estate, nil, []string{sshKey}))(w)
	g.Steps = slices.DeleteFunc(g.Steps, func(s blueprint.Step) bool { return s.ID != databaseStep })

	want := price.Monthly(live.Steps[databaseStep].Spec)
	if got := price.Make(g, &live, price.Table()).Delta.Month; got != want || want == 0 {
		t.Errorf("it costs %s euros more, want %s", got.Euros(2), want.Euros(2))
	}
}

func TestALowerEngineIsRefusedWithTheWayBack(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, "{}")
	w.did(w.upgrade(t.Context()))
	first := w.instanceID()
	endpoint := w.instance().Endpoints[0].ID

	w.estate.Services.Postgres.Engine = oldEngine
	a := w.upgradeAction()
	migrate := "scw rdb endpoint migrate endpoint-id=" + endpoint + " instance-id=" + w.old
	if a.Op != plan.Refuse || !strings.Contains(a.Remedy.Text, migrate) || !strings.Contains(a.Remedy.Text, "loses") {
		t.Fatalf("%s: %s", a.Op, a.Remedy)
	}

	// After the way back, a second upgrade must not use the copy of the first.
	must(w.databases().MigrateEndpoint(&rdb.MigrateEndpointRequest{EndpointID: endpoint, InstanceID: w.old}))(w)
	if !strings.Contains(a.Remedy.Text, "scw rdb instance restart "+first) {
		t.Fatalf("the way back leaves the connections open: %s", a.Remedy)
	}
	w.rested(first)
	must(w.databases().RestartInstance(&rdb.RestartInstanceRequest{InstanceID: first}))(w)
	w.rows.disconnect(first + "/restart")
	w.wantDatabase(w.old)
	lostByGoingBack := w.rows.lost(w.old)
	w.estate.Services.Postgres.Engine = newEngine
	w.did(w.upgrade(t.Context()))
	if second := w.instanceID(); second == first || w.rows.lost(second) != lostByGoingBack {
		t.Errorf("the second upgrade uses %s after %s, and lacks %d rows, want %d", second, first, w.rows.lost(second),
			lostByGoingBack)
	}
}

func TestOnlyUpBeginsAnUpgrade(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, "{}")
	w.estate.Services.Postgres.Backup.KeepDays++ // so the step is applied
	w.mustUp()
	_, p, _, err := w.plan(t.Context(), w.cloud())
	w.did(err)
	if w.instanceID() != w.old || !strings.Contains(strings.Join(p.Pending, "\n"), "upgrades it") {
		t.Errorf("the database is %s, was %s; %q", w.instanceID(), w.old, p.Pending)
	}
}

func TestAnUpgradeThatCannotWorkIsRefused(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, "{}")
	wantRefusal := func(why string) {
		t.Helper()
		if a := w.upgradeAction(); a.Op != plan.Refuse || !strings.Contains(a.Reason, why) {
			t.Errorf("%s: %s; want a refusal with %q", a.Op, a.Reason, why)
		}
	}

	w.estate.Services.Postgres.Engine = "PostgreSQL-99"
	wantRefusal("it offers PostgreSQL-16")
	w.estate.Services.Postgres.Engine = newEngine
	w.relabel(w.old, "staging-postgres", "bastide:estate=staging", "bastide:step="+databaseStep)
	wantRefusal("no password yet")
	must(w.databases().CreateReadReplica(&rdb.CreateReadReplicaRequest{InstanceID: w.old}))(w)
	wantRefusal("read replica")
}

func TestAFailedUpgradeEndsWithTheOldDatabaseServing(t *testing.T) {
	t.Parallel()
	for name, faults := range map[string]string{
		"the holder is refused":  `http: [{method: POST, path: "~/instances$", status: 400}]`,
		"no endpoint moves":      `http: [{path: "~/migrate$", status: 400}]`,
		"the upgrade is refused": "disprove: [upgrade-detached]",
		"the commit is refused":  `http: [{path: "~/migrate$", nth: 2, status: 400}]`,
		"a password is refused":  `http: [{method: PATCH, path: "~/users/", status: 400}]`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newUpgradeWorld(t, faults)
			err := w.upgrade(t.Context())
			wantError(t, err, outcome.Failed, "serves")
			if errors.Is(err, scaleway.ErrDatabaseReaddressed) {
				t.Errorf("the address has changed: %v", err)
			}
			w.wantServing(oldEngine)

			w.loadFaults("{}")
			w.estate.Services.Postgres.Engine = newEngine
			w.did(w.upgrade(t.Context()))
			w.wantServing(newEngine)
		})
	}
}

// loseAnswers lets each POST take effect, and drops its answer.
func loseAnswers(next http.RoundTripper) http.RoundTripper {
	return transport(func(req *http.Request) (*http.Response, error) {
		answer, err := next.RoundTrip(req)
		if err != nil || req.Method != http.MethodPost {
			return answer, err
		}
		return nil, errors.Join(errors.New("the answer is lost"), answer.Body.Close())
	})
}

func TestAnUpgradeOutlivesLostAnswers(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, "{}")
	w.did(w.upgrade(t.Context(), loseAnswers))
	w.wantServing(newEngine)
}
