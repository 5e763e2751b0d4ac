package scaleway_test

import (
	"context"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
)

// interruptWhenCopied ends an upgrade when Scaleway has begun the copy, so the holder has the endpoint.
func (w *upgradeWorld) interruptWhenCopied() {
	w.Helper()
	ctx, cancel := context.WithCancel(w.Context())
	defer cancel()
	err := w.upgrade(ctx, func(next http.RoundTripper) http.RoundTripper {
		return transport(func(req *http.Request) (*http.Response, error) {
			if strings.HasSuffix(req.URL.Path, "/upgrade") {
				defer cancel()
			}
			return next.RoundTrip(req)
		})
	})
	if outcome.CodeOf(err) != outcome.Interrupted {
		w.Fatalf("the upgrade ends with %v", err)
	}
	w.served.drain()
}

func (w *upgradeWorld) wantNoPublicEndpoint() {
	w.Helper()
	for _, i := range must(w.databases().ListInstances(&rdb.ListInstancesRequest{}))(w).Instances {
		if i.Status != rdb.InstanceStatusDeleting && w.rested(i.ID).Endpoint != nil {
			w.Errorf("%s with %s has a public endpoint", i.ID, i.Engine)
		}
	}
}

func TestTheWayBackNamesOnlyTheFormerInstance(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, "{}")
	wantWayBack := func(engine, to string) {
		t.Helper()
		w.estate.Services.Postgres.Engine = engine
		a := w.upgradeAction()
		_, named, _ := strings.Cut(a.Remedy.Text, "instance-id=")
		if named, _, _ = strings.Cut(named, " "); a.Op != plan.Refuse || named != to {
			t.Errorf("%s: %s; want the way back to %q", a.Op, a.Remedy, to)
		}
	}

	w.clone(w.old, "staging-postgres")
	w.did(w.upgrade(t.Context()))
	wantWayBack(oldEngine, w.old)

	second := w.instanceID()
	w.estate.Services.Postgres.Engine = "PostgreSQL-17"
	w.did(w.upgrade(t.Context()))
	wantWayBack(newEngine, second)
	wantWayBack(oldEngine, "")

	w.clone(second, "staging-postgres")
	w.rested(second)
	must(w.databases().DeleteInstance(&rdb.DeleteInstanceRequest{InstanceID: second}))(w)
	wantWayBack(newEngine, "")
}

// wantWayBack returns the command that gives a parked endpoint back, with its endpoint and instance.
func wantWayBack(t *testing.T, w *upgradeWorld) []string {
	t.Helper()
	migrate := regexp.MustCompile(`scw rdb endpoint migrate endpoint-id=(\S+) instance-id=(\S+) region=fr-par`)
	_, err := scaleway.DatabaseBackups{Cloud: w.cloud()}.Instance(t.Context())
	wantError(t, err, outcome.Refused, scaleway.WhyParked)
	if migrate.MatchString(err.Error()) {
		t.Errorf("a restore point would store a command that later loses writes: %v", err)
	}
	_, live := w.upgradePlan()
	reports := []string{w.action(databaseStep).Remedy.Text, strings.Join(live.Pending, "\n")}
	command := migrate.FindStringSubmatch(reports[0])
	if command == nil || command[2] != w.old {
		t.Fatalf("no way back to %s: %v", w.old, reports[0])
	}
	if !strings.Contains(reports[1], "is the copy of an unfinished upgrade") {
		t.Errorf("the plan does not know the upgrade's copy: %s", reports[1])
	}
	w.estate.Services.Postgres.Engine = "PostgreSQL-99"
	for _, report := range append(reports, w.upgradeAction().Remedy.Text) {
		if !strings.Contains(report, command[0]) {
			t.Errorf("%q lacks %s", report, command[0])
		}
	}

	return command
}

func TestAParkedEndpointCanBeGivenBackByHand(t *testing.T) {
	t.Parallel()
	for _, faults := range []string{"{}", "disprove: [endpoint-move]"} {
		for _, next := range []string{oldEngine, newEngine, "another command"} {
			t.Run(faults+", "+next, func(t *testing.T) {
				t.Parallel()
				w := newUpgradeWorld(t, faults)
				w.interruptWhenCopied()

				command := wantWayBack(t, w)
				request := &rdb.MigrateEndpointRequest{EndpointID: command[1], InstanceID: command[2]}
				must(w.databases().MigrateEndpoint(request))(w)
				w.rows.insert() // the copy of the interrupted upgrade lacks this row
				must(scaleway.DatabaseBackups{Cloud: w.cloud()}.Instance(t.Context()))(w)

				engine := next
				converge := func() { w.did(w.upgrade(t.Context())) }
				w.estate.Services.Postgres.Engine = next
				if next == "another command" {
					engine = oldEngine
					converge = func() { w.mustUp() }
					w.estate.Services.Postgres.Engine = newEngine
				}
				converge()
				converge() // the second plan has the new address
				w.wantServing(engine)
				w.wantNoPublicEndpoint()
				_, live := w.upgradePlan()
				if deletes := strings.Contains(strings.Join(live.Pending, "\n"), "delete "+w.old); deletes != (engine == newEngine) {
					t.Errorf("with %s, the plan says %q", engine, live.Pending)
				}
			})
		}
	}
}

func TestAFailedUndoPrintsTheWayBack(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, `http: [{path: "~/migrate$", from: 2, status: 400}]`)
	wantError(t, w.upgrade(t.Context()), outcome.Failed, "instance-id="+w.old)
}

func TestAHolderThatStaysDoesNotBlockThePasswords(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, "disprove: [endpoint-move]\n"+
		`http: [{method: DELETE, path: "~/instances/[^/]+$", status: 403}]`)
	w.did(w.upgrade(t.Context()))
	w.did(w.upgrade(t.Context())) // up's second plan
	if host := w.application("app").Host; host == w.host || host != w.instance().Endpoints[0].IP.String() {
		t.Errorf("applications have %s, and had %s", host, w.host)
	}

	_, live := w.upgradePlan()
	pending := strings.Join(live.Pending, "\n")
	if !strings.Contains(pending, "has been upgraded to "+newEngine) {
		t.Errorf("pending: %s", pending)
	}
	w.loadFaults("{}")
	w.did(w.upgrade(t.Context()))
	w.wantServing(newEngine)
}

func TestASettingThatTheCopyRefusesUndoesTheUpgrade(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, `http: [{method: POST, path: "~/settings$", status: 400}]`)
	before := w.estate.Services.Postgres.Settings
	w.estate.Services.Postgres.Settings = map[string]string{"work_mem": "17"}
	wantError(t, w.upgrade(t.Context()), outcome.Failed, "was not upgraded")
	w.estate.Services.Postgres.Settings = before
	w.wantServing(oldEngine)
}

func TestTheCopyGetsItsStandbyBeforeTheEndpoint(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, "{}")
	w.estate.Services.Postgres.HighAvailability = true
	if detail := strings.Join(w.upgradeAction().Detail.Texts(), "\n"); !strings.Contains(detail, "standby") {
		t.Errorf("the plan says %s", detail)
	}

	var moves atomic.Int64
	w.did(w.upgrade(t.Context(), func(next http.RoundTripper) http.RoundTripper {
		return transport(func(req *http.Request) (*http.Response, error) {
			if strings.HasSuffix(req.URL.Path, "/migrate") {
				moves.Add(1)
			}
			if strings.HasSuffix(req.URL.Path, "/upgrade") && moves.Load() > 1 {
				t.Error("the instance is changed while it serves")
			}
			return next.RoundTrip(req)
		})
	}))
	w.wantServing(newEngine)
}

func TestAnUpgradeClosesTheCopyWithAnotherEngine(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, "{}")
	w.interruptWhenCopied()
	w.estate.Services.Postgres.Engine = "PostgreSQL-17"
	w.did(w.upgrade(t.Context()))
	w.wantServing("PostgreSQL-17")
	w.wantNoPublicEndpoint()
}
