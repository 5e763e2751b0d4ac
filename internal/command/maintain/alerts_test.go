package maintain

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"bastide/internal/alert"
	"bastide/internal/alert/alerttest"
	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/quorum"
	"bastide/internal/ui"
)

func TestRoundsBecomeAlerts(t *testing.T) {
	saw := func(causes ...string) round.Result {
		var r round.Round
		for _, c := range causes {
			name, subject, _ := strings.Cut(c, " ")
			cause, _ := problem.Named(name)
			r.Task = map[string]string{"snapshot-bad": "snapshots", "new-release": "releases", "task-failed": "snapshots"}[name]
			p := problem.Problem{Cause: cause, Subject: subject, What: "hunter2"}
			if cause == problem.NewRelease {
				r.Tell(p)
			} else {
				r.Report(p)
			}
		}
		return round.Result{SawAll: true, Problems: r.Problems, News: r.News, Origins: r.Origins}
	}
	blind := func(r round.Result, err error) round.Result { r.SawAll, r.Err = false, err; return r }
	unsure := func(r round.Result, tasks ...string) round.Result { r.Origins.Unsure = tasks; return r }
	to := alerttest.Webhook(t)
	sender := &alert.Sender{}
	failure := errors.New("down")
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
		r := alert.Round{Alerts: alertsOf(step.result, strings.NewReplacer("hunter2", "***").Replace), Sees: func(a alert.Alert) bool {
			return sees(step.result, a)
		}}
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
	full := &etcd.Health{Nodes: []etcd.Node{{Alarms: []string{quorum.NoSpace}, Quota: 1}}}
	roomy := &etcd.Health{Nodes: []etcd.Node{{Quota: 1}}}
	silent := &etcd.Health{Nodes: []etcd.Node{{Quota: 1}, {Problem: "it does not answer"}}}
	for _, c := range []struct {
		open   alert.Alert
		hiding status.Status
	}{
		{alert.Alert{Cause: "expires-soon", Task: "expiries"}, status.Status{Gaps: problem.Gaps{{Causes: []problem.Cause{problem.Expired}}}}},
		{alert.Alert{Cause: "volume-deleted"}, status.Status{Gaps: problem.Gaps{{Causes: []problem.Cause{problem.VolumeDeleted}}}}},
		{alert.Alert{Cause: "etcd-space", Task: "space"}, status.Status{Etcd: full}},
		{alert.Alert{Cause: "etcd-space", Task: "space"}, status.Status{Etcd: silent}},
		{alert.Alert{Cause: "etcd-space", Task: "space"}, status.Status{}},
	} {
		unrelated := problem.Gaps{{Causes: []problem.Cause{problem.HostUnserved}}}
		for ends, st := range map[bool]status.Status{false: c.hiding, true: {Gaps: unrelated, Etcd: roomy}} {
			st.Survey = &session.Survey{}
			read := func(_ context.Context, r *round.Round) error {
				r.Status = &st
				r.Seen.Gaps = st.Gaps
				return nil
			}
			result := runTasks(t.Context(), roundOf(&estate.Estate{}), read, []round.Task{{Name: "expiries", Run: expiries}, {Name: "space", Run: space}})
			if sees(result, c.open) != ends {
				t.Errorf("%s should end: %v", c.open.Cause, ends)
			}
		}
	}
}

func TestARoundEndsOnlyWhatItsRoleSees(t *testing.T) {
	everybody := []alert.Role{alert.Reader, alert.TalosReader, alert.Admin}
	nodes := []ui.NodeItem{{Name: "dead", Kube: "NotReady"}, {Name: "deaf", Kube: "Ready"}}
	for _, c := range []struct {
		finder  alert.Role
		cause   problem.Cause
		subject string
		enders  []alert.Role
	}{
		{alert.Admin, problem.NodeSilent, "dead", everybody},
		{alert.Admin, problem.NodeSilent, "deaf", everybody[2:]},
		{alert.TalosReader, problem.MemberDown, "the control plane", everybody[1:]},
		{alert.Admin, problem.DiffersFromFile, "add-on/web", everybody[2:]},
		{alert.Reader, problem.DiffersFromFile, "add-on/web", everybody},
		{alert.Admin, problem.StatusUnread, "reading the status", everybody[2:]},
		{alert.Reader, problem.StatusUnread, "reading the status", everybody[:2]},
		{"", problem.StatusUnread, "reading the status", everybody},
		{alert.Admin, problem.ExpiresSoon, "API key of storage", everybody[2:]},
		{alert.Reader, problem.ExpiresSoon, "the reader's own key", everybody[:2]},
		{alert.Reader, problem.ExpiresSoon, "a certificate", everybody},
	} {
		found := round.Result{Problems: []problem.Problem{{Cause: c.cause, Subject: c.subject}}, Status: ui.Status{Nodes: nodes}}
		found.Origins.Role = c.finder
		open := alertsOf(found, strings.Clone)[0]
		for _, role := range everybody {
			later := round.Result{SawAll: true, Status: ui.Status{Expiries: []ui.Expiry{{What: "a certificate"}}}}
			later.Origins.Role = role
			if want := slices.Contains(c.enders, role); sees(later, open) != want {
				t.Errorf("%s of %s, found by %q: %s should end it: %t", c.cause, c.subject, c.finder, role, want)
			}
		}
	}
}

func TestAFailureLastsWhileItsTaskLeavesItsWork(t *testing.T) {
	task := round.Task{Name: "defragment", Run: func(ctx context.Context, r *round.Round) error {
		_, err := r.Act(ctx, round.Defragment, "defragment etcd", func(context.Context) error { return nil })
		return err
	}}
	for _, busy := range []bool{true, false} {
		r := roundOf(&estate.Estate{})
		r.Busy = busy
		result := runTasks(t.Context(), r, func(context.Context, *round.Round) error { return nil }, []round.Task{task})
		if ends := sees(result, alert.Alert{Cause: "task-failed", Task: task.Name}); ends == busy {
			t.Errorf("another run holds the lock: %t; the alert ends: %t", busy, ends)
		}
	}
}
