package maintain

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"bastide/internal/alert"
	"bastide/internal/alert/alerttest"
	"bastide/internal/estate"
	"bastide/internal/operation/maintain/round"
	"bastide/internal/operation/status"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/quorum"
	"bastide/internal/ui"
)

func TestRoundsBecomeAlerts(t *testing.T) {
	saw := func(causes ...string) round.Result {
		r := round.Result{SawAll: true, Origins: round.Origins{Tasks: map[string]string{"snapshot-bad": "snapshots", "new-release": "releases", round.CauseTaskFailed: "snapshots"}}}
		for _, c := range causes {
			cause, subject, _ := strings.Cut(c, " ")
			if p := (ui.Problem{Cause: cause, Subject: subject, Text: "hunter2"}); cause == "new-release" {
				r.News = append(r.News, p)
			} else {
				r.Problems = append(r.Problems, p)
			}
		}
		return r
	}
	blind := func(r round.Result, err error) round.Result { r.SawAll, r.Err = false, err; return r }
	unsure := func(r round.Result, tasks ...string) round.Result { r.Origins.Unsure = tasks; return r }
	to, sender, failure := alerttest.Webhook(t), &alert.Sender{}, errors.New("down")
	for i, step := range []struct {
		result round.Result
		want   string
	}{
		{saw("node-not-ready w-1", "differs-from-file step"), "+warning node-down, +info differs-from-file"},
		{saw("node-silent w-1", "readings-differ api"), ""},
		{saw("node-gone w-1", "snapshot-bad etcd", "new-release v2"), "+warning snapshot-bad, +info new-release, -info differs-from-file"},
		{unsure(saw("task-failed snapshots"), "snapshots", "releases"), "+warning task-failed, -warning node-down"},
		{unsure(saw(), "releases"), "-warning snapshot-bad, -warning task-failed"},
		{blind(saw("status-unread reading"), failure), "+warning status-unread"},
		{blind(saw("file-broken file"), failure), "+warning file-broken"},
		{blind(saw("no-access door"), failure), "+critical no-access, -warning status-unread, -warning file-broken"},
		{blind(saw("quorum-lost etcd"), nil), "+critical quorum-lost, -critical no-access"},
		{saw(), "-critical quorum-lost, -info new-release"},
	} {
		before := len(to.Messages())
		r := alert.Round{Alerts: alertsOf(step.result, strings.NewReplacer("hunter2", "***").Replace), Sees: func(a alert.Alert) bool { return sees(step.result, a) }}
		sender.Send(t.Context(), r, []alert.Receiver{{Kind: alert.Webhook, URL: to.URL}})
		var have []string
		for _, m := range to.Messages()[before:] {
			for _, a := range m.Alerts {
				have = append(have, map[string]string{"firing": "+", "resolved": "-"}[a.Status]+a.Labels["severity"]+" "+a.Labels["alertname"])
			}
			if strings.Contains(m.Text, "hunter2") {
				t.Errorf("a secret was sent: %s", m.Text)
			}
		}
		if !slices.Equal(have, strings.FieldsFunc(strings.ReplaceAll(step.want, ", ", ","), func(r rune) bool { return r == ',' })) {
			t.Fatalf("round %d: %q, want %s", i, have, step.want)
		}
	}
}

func TestAnAlertStaysOpenWhileItsCauseIsNotChecked(t *testing.T) {
	full := &talos.EtcdHealth{Nodes: []talos.EtcdNode{{Alarms: []string{quorum.NoSpace}}}}
	for _, c := range []struct {
		open   alert.Alert
		hiding status.Status
	}{
		{alert.Alert{Cause: causeExpiresSoon, Task: "expiries"}, status.Status{Unchecked: []string{causeExpired}}},
		{alert.Alert{Cause: "volume-deleted"}, status.Status{Unchecked: []string{"volume-deleted"}}},
		{alert.Alert{Cause: causeSpace, Task: "space"}, status.Status{Etcd: full}},
	} {
		for ends, st := range map[bool]status.Status{false: c.hiding, true: {Unchecked: []string{"host-unserved"}}} {
			st.Survey = &session.Survey{}
			read := func(_ context.Context, r *round.Round) error { r.Status = &st; return nil }
			result := play(t.Context(), roundOf(&estate.Estate{}), read, []round.Task{{Name: "expiries", Run: expiries}, {Name: "space", Run: space}})
			if sees(result, c.open) != ends {
				t.Errorf("%s should end: %v", c.open.Cause, ends)
			}
		}
	}
}
