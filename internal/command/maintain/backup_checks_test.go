package maintain

import (
	"testing"
	"time"

	"bastide/internal/backup/points"
	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
)

func TestWhenARoundDoesBackupChecks(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*round.Round)
		want   round.State
		unsure bool
	}{
		"due":             {func(*round.Round) {}, round.Planned, false},
		"no schedule":     {func(r *round.Round) { r.Estate.Backup.Points.Check = "" }, "", false},
		"just checked":    {func(r *round.Round) { r.Status.Points.Checks.Last.At = r.Now }, "", false},
		"just aborted":    {func(r *round.Round) { r.Status.Points.Checks.Aborted = r.Now }, round.Noted, true},
		"only an undo":    {func(r *round.Round) { r.Status.Points.All[0].Undoes.Point = "other" }, "", false},
		"no node answers": {func(r *round.Round) { r.Status.Nodes = nil }, "", true},
		"restoring": {func(r *round.Round) {
			r.Status.Restores.Parts = []restores.Entry{restores.ForNamespace("shop", restores.Source{})}
		}, "", true},
	} {
		e := &estate.Estate{Backup: &estate.Backup{Volumes: true, Points: estate.Points{Check: "24h"}}}
		seen := &status.Points{All: points.List{{Point: store.Point{ID: "newest"}}}, Checks: status.BackupChecks{Every: 24 * time.Hour}}
		r := &round.Round{Env: operation.Env{Session: &session.Session{Estate: e}},
			Rights: round.AllRights, DryRun: true, Now: time.Now(),
			Status: &status.Status{Points: seen, Nodes: make([]talos.NodeStatus, 1)}}
		r.Status.Nodes[0].State = reach.Ours
		c.change(r)
		err := checkPoints(t.Context(), r)
		var have round.State
		for _, w := range r.Work {
			have += w.State
		}
		if err != nil || have != c.want || (len(r.Origins.Unsure) > 0) != c.unsure {
			t.Errorf("%s: %v, %+v, %v", name, r.Work, r.Origins, err)
		}
	}
}
