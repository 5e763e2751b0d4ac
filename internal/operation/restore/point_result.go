package restore

import (
	"context"

	"bastide/internal/operation/backup/points"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/price"
)

// PointRestored is what came back with etcd.
type PointRestored struct {
	Volumes   int      `json:"volumes"`
	Databases int      `json:"databases"`
	WindowMS  int64    `json:"windowMs"`       // all data is of this time after the snapshot was taken
	Undo      string   `json:"undo,omitempty"` // the command that brings back the state before the restore
	Kept      []Kept   `json:"kept"`
	Duties    []string `json:"duties,omitempty"` // what a person still has to do
}

// Kept is data that the cluster no longer uses.
type Kept struct {
	What    string       `json:"what"`
	Monthly price.Amount `json:"month"`  // euros
	Delete  string       `json:"delete"` // the command
}

func (s *pointStores) Result(ctx context.Context) *PointRestored {
	r := &PointRestored{Volumes: len(s.point.Volumes), Databases: len(s.point.Databases),
		WindowMS: s.point.Window().Milliseconds(), Kept: []Kept{}}
	if id := s.undo.ID; id != "" {
		undo := advice.Bastide("restore", advice.Env, "--point", id)
		if s.undo.State == points.Partial {
			undo = undo.With("--partial")
		}
		r.Undo = undo.String()
		r.Kept = append(r.Kept, Kept{"the restore point " + id, s.undo.Monthly,
			advice.Bastide("backup", "delete", advice.Env, id).String()})
	}
	old, err := s.writers.Detached(ctx, s.oldVolumes())
	if err != nil {
		s.env.Notice(advice.Sayf("the old volumes could not be listed: %s; `%s` names them", err.Error(),
			advice.Bastide("doctor", advice.Env)).Text)
	}
	for _, v := range old {
		r.Kept = append(r.Kept, Kept{"the old volume of " + s.claimOf(v.ID), price.Monthly(v.Spec), v.Delete.String()})
	}
	return r
}

func (s *pointStores) claimOf(volume string) string {
	for _, p := range []points.Point{s.undo, s.point} {
		for _, v := range p.Volumes {
			if v.VolumeID == volume {
				return v.Namespace + "/" + v.Claim
			}
		}
	}
	return "a claim"
}
