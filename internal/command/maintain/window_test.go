package maintain

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/store"
	"bastide/internal/talos"
)

// upgradeRound is one round while an upgrade is due. The window is open each day from 12:00 to 14:00.
type upgradeRound struct {
	hours  float64 // after noon of the first day
	result error   // of the upgrade, if it is tried
	change func(*round.Round)
	want   string
}

var errKilled = errors.New("killed")

// play is on a fresh machine, which has only the bucket.
func (c upgradeRound) runTasks(ctx context.Context, bucket *memory) *round.Round {
	e := &estate.Estate{Maintenance: estate.Maintenance{Window: &estate.Window{Start: "12:00", Hours: 2, TimeZone: "UTC"}}}
	e.Talos.Version, e.Kubernetes.Version = "v1.14.2", "1.36.3"
	r := roundOf(e)
	r.Task, r.Memories = "upgrade", []alert.Memory{&memory{}, bucket}
	r.Now = saturday.Add(time.Duration(c.hours * float64(time.Hour)))
	r.Status.Nodes = []talos.NodeStatus{{Name: "cp", Version: "v1.14.1"}, {Name: "w", Version: "v1.14.1"}}
	if c.change != nil {
		c.change(r)
	}
	u := dueUpgrade{Round: r, lag: talos.Lag{Talos: true}, rolledBack: func(context.Context) ([]string, error) { return nil, nil }}
	u.carryOut = func(context.Context) error {
		bucket.frozen.Store(errors.Is(c.result, errKilled))
		return c.result
	}
	if err := u.tryOrReport(ctx); err != nil {
		r.Report(problem.Problem{Cause: problem.TaskFailed, Subject: subjectOfTask(r.Task)})
	}
	bucket.frozen.Store(false)
	return r
}

func TestAnUpgradeIsAProblemUntilItIsDone(t *testing.T) {
	stuck := errors.New("a pod does not leave")
	mixed := func(r *round.Round) { r.Status.Nodes[0].Version = "v1.14.2" }
	sick := func(r *round.Round) { r.Seen.Causes = []problem.Problem{{Cause: problem.NodeOff}} }
	reader := func(r *round.Round) { r.Rights = 0 }
	for name, rounds := range map[string][]upgradeRound{
		"it fails": {
			{-1, nil, nil, "upgrade-waiting"},
			{0, stuck, nil, "failed:upgrade task-failed"},
			{0.1, nil, nil, "task-failed"},
			{6, nil, mixed, "task-failed"},
			{7, nil, reader, "task-failed"},
			{24, nil, mixed, "done:upgrade"},
		},
		"bastide does not know the version": {
			{0, nil, func(r *round.Round) { r.Estate.Talos.Version = "v1.99.0" }, "upgrade-waiting"},
		},
		"it is killed": {
			{0, errKilled, nil, "failed:upgrade task-failed"},
			{0.1, nil, nil, "note:the"}, // it may still be preparing
			{1, nil, nil, "task-failed"},
		},
		"another run was faster": {
			{0, store.ErrBusy, nil, "busy:upgrade"},
			{0.1, nil, nil, "done:upgrade"},
		},
		"it misses its window": {
			{1, nil, sick, "upgrade-waiting"},
			{2, nil, nil, "upgrade-missed"},
			{24, nil, reader, "needs-admin:upgrade upgrade-missed"},
			{24.1, nil, nil, "done:upgrade"},
		},
		"Argo CD has problems": {
			{0, nil, func(r *round.Round) {
				r.Seen.Causes = []problem.Problem{{Cause: problem.GitOpsStopped}, {Cause: problem.ApplicationsPaused}}
			}, "done:upgrade"},
		},
		"no round runs in the window": {
			{3, nil, nil, "upgrade-waiting"},
			{23, nil, nil, "upgrade-waiting"},
			{27, nil, nil, "upgrade-missed"},
		},
		"a person's upgrade stops halfway": {
			{3, nil, func(r *round.Round) { mixed(r); r.Excuse = status.Excuse{Steps: []string{"talos/w"}} }, "note:the"},
			{4, nil, mixed, "upgrade-unfinished"},
			{5, nil, func(r *round.Round) { mixed(r); r.May.Window = nil }, "upgrade-unfinished"},
			{6, nil, func(r *round.Round) { mixed(r); r.Estate.Frozen = []string{"w"} }, "upgrade-waiting"},
		},
	} {
		bucket := &memory{}
		for _, c := range rounds {
			r := c.runTasks(t.Context(), bucket)
			if told(r) != c.want {
				t.Errorf("%s, after %v hours: %q, want %q", name, c.hours, told(r), c.want)
			}
			// With another subject, the alert of the failure would end.
			if slices.ContainsFunc(r.Problems, func(p problem.Problem) bool { return p.Cause == problem.TaskFailed && p.Subject != "the task upgrade" }) {
				t.Errorf("%s: %+v", name, r.Problems)
			}
		}
	}
}

func TestATenantsDumpHoldsUpNoUpgrade(t *testing.T) {
	e := &estate.Estate{Backup: &estate.Backup{Postgres: true}, Services: estate.Services{Postgres: &estate.Postgres{}}}
	for allowed, left := range map[string]int{"[]": 2, "[{to: database}]": 1} {
		if err := yaml.Unmarshal([]byte("namespaces: [{name: acme, allow: "+allowed+"}]"), &e.Tenants); err != nil {
			t.Fatal(err)
		}

		all := []problem.Problem{{Cause: problem.BackupCheckFailed}, {Cause: problem.PointBroken}}
		if got := withoutTenants(roundOf(e), all); len(got) != left {
			t.Errorf("with %s, these count: %v", allowed, got)
		}
	}
}
