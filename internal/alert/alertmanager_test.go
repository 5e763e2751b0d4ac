//go:build soak

package alert_test

import (
	"encoding/json"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"testing"
	"time"

	"bastide/internal/alert"
	"bastide/internal/alert/alerttest"
	"bastide/internal/outcome/problem"
)

func manager(url string) []alert.Receiver {
	return []alert.Receiver{{Kind: alert.Alertmanager, URL: url}}
}

func delivered(t *testing.T, d []alert.Delivery) {
	t.Helper()
	if d[0].Err != nil {
		t.Fatal(d[0].Err)
	}
}

type listed struct {
	Labels           map[string]string
	StartsAt, EndsAt time.Time
}

func openAt(t *testing.T, url string) (open []listed) {
	t.Helper()
	res, err := http.Get(url + "/api/v2/alerts")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = res.Body.Close() }()
	if err := json.NewDecoder(res.Body).Decode(&open); err != nil {
		t.Fatal(err)
	}
	return open
}

// Each round is a new process, on a machine whose clock is wrong in another way.
func TestAlertmanagerTellsOfEachProblemTwice(t *testing.T) {
	t.Parallel()
	am := alerttest.Alertmanager(t)
	rounds, heard := night()
	open := 0
	for i, r := range rounds {
		r.At = r.At.Add(time.Duration(i%3-1) * time.Hour)
		delivered(t, new(alert.Sender).Send(t.Context(), r, manager(am.URL+[]string{"", "/", "/api/v2/alerts"}[i%3])))
		for _, line := range heard[i] {
			open += map[byte]int{'f': 1, 'r': -1}[line[0]]
		}
		all := openAt(t, am.URL)
		if len(all) != open {
			t.Fatalf("round %d left %v, want %d", i, all, open)
		}
		for _, a := range all {
			if time.Until(a.EndsAt) < 25*time.Hour || a.StartsAt.After(time.Now()) {
				t.Errorf("round %d: %v does not last from now until tomorrow's round", i, a)
			}
		}
		am.Await(heard[i]...)
	}
	hears(t, am, slices.Concat(heard...)...)
	if a := am.Messages()[0].Alerts[0]; a.Annotations["command"] != "bastide up x" || a.Labels["severity"] != "warning" {
		t.Errorf("%+v", a)
	}
}

func TestRoundEndsOnlyItsOwnAlerts(t *testing.T) {
	t.Parallel()
	am := alerttest.Alertmanager(t)
	other := found(node)
	namesake := found(node)
	other.Estate, namesake.Project = "production", "q"
	delivered(t, new(alert.Sender).Send(t.Context(), other, manager(am.URL)))
	delivered(t, new(alert.Sender).Send(t.Context(), namesake, manager(am.URL)))
	delivered(t, new(alert.Sender).Test(t.Context(), found(), problem.Critical, manager(am.URL)))
	delivered(t, new(alert.Sender).Send(t.Context(), found(), manager(am.URL)))
	if open := openAt(t, am.URL); len(open) != 3 {
		t.Errorf("open: %v", open)
	}
}

func TestAnEstateAndItsRebuildKeepTheirAlertsApart(t *testing.T) {
	t.Parallel()
	am := alerttest.Alertmanager(t)

	for i, step := range []struct {
		region string // empty for an older release
		alerts []alert.Alert
		open   []string
	}{
		{"", []alert.Alert{node}, []string{""}},
		{"fr-par", []alert.Alert{node}, []string{""}},
		{"fr-par", nil, nil},
		{"fr-par", []alert.Alert{node}, []string{"fr-par"}},
		{"nl-ams", nil, []string{"fr-par"}},
		{"nl-ams", []alert.Alert{node}, []string{"fr-par", "nl-ams"}},
		{"fr-par", nil, []string{"nl-ams"}},
	} {
		r := found(step.alerts...)
		r.Region = step.region
		delivered(t, new(alert.Sender).Send(t.Context(), r, manager(am.URL)))

		var open []string
		for _, a := range openAt(t, am.URL) {
			open = append(open, a.Labels["region"])
		}
		slices.Sort(open)
		if !slices.Equal(open, step.open) {
			t.Fatalf("after round %d, alerts are open for %q, want %q", i, open, step.open)
		}
	}
}

func TestRestartedAlertmanagerGetsHiddenAlertsBack(t *testing.T) {
	t.Parallel()
	before := alerttest.Alertmanager(t)
	after := alerttest.Alertmanager(t)
	sender := &alert.Sender{}
	delivered(t, sender.Send(t.Context(), found(node), manager(before.URL)))
	delivered(t, sender.Send(t.Context(), found(unread), manager(after.URL)))
	after.Await("firing node-down w-1", "firing status-unread reading")
}

// Alertmanager tells nobody of an alert that arrives with its end. The late one has to stay open for a while.
func TestAlertmanagerPassesOnALateAlert(t *testing.T) {
	t.Parallel()
	am := alerttest.Alertmanager(t)
	folder := alert.Folder(t.TempDir())
	target, err := url.Parse(am.URL)
	if err != nil {
		t.Fatal(err)
	}
	front := newGate(t, httputil.NewSingleHostReverseProxy(target))
	front.status.Store(http.StatusBadGateway)
	if d := hurried().Send(t.Context(), found(node), manager(front.URL), folder); d[0].Err == nil {
		t.Fatal("the alert was delivered")
	}
	front.status.Store(0)
	for range 2 {
		delivered(t, hurried().Send(t.Context(), found(), manager(front.URL), folder))
		if open := openAt(t, am.URL); len(open) != 1 || time.Until(open[0].EndsAt) > time.Hour {
			t.Fatalf("open: %v", open)
		}
	}
	am.Await("firing node-down w-1")

	// If the problem returns, the alert lasts again, and ends with it.
	delivered(t, hurried().Send(t.Context(), found(node), manager(front.URL), folder))
	if open := openAt(t, am.URL); len(open) != 1 || time.Until(open[0].EndsAt) < 25*time.Hour {
		t.Fatalf("open: %v", open)
	}
	delivered(t, hurried().Send(t.Context(), found(), manager(front.URL), folder))
	am.Await("resolved node-down w-1")
}

func TestSimulatedRoundsLeaveRealAlertsAlone(t *testing.T) {
	t.Parallel()
	am := alerttest.Alertmanager(t)

	for i, step := range []struct {
		round alert.Round
		open  []string // the values of the label simulated
	}{
		{found(node), []string{""}},
		{simulated(), []string{""}},
		{simulated(node), []string{"", "true"}},
		{found(), []string{"true"}},
		{simulated(), nil},
	} {
		delivered(t, new(alert.Sender).Send(t.Context(), step.round, manager(am.URL)))

		var open []string
		for _, a := range openAt(t, am.URL) {
			open = append(open, a.Labels["simulated"])
		}
		slices.Sort(open)
		if !slices.Equal(open, step.open) {
			t.Fatalf("after round %d, the open alerts have the labels %q, want %q", i, open, step.open)
		}
	}
}
