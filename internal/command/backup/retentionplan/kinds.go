package retentionplan

import (
	"context"

	"bastide/internal/backup"
	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/backup/retention"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/team"
)

// kind is a kind of backup with a rule of its own.
type kind struct {
	name string
	// going lists the backups that the first rule keeps, and the second gives up.
	going func(ctx context.Context, s *session.Session, from, to team.Rule) ([]string, error)
}

var (
	pointsKind    = kind{"restore points", goingPoints}
	copiesKind    = kind{"off-site copies", goingCopies}
	snapshotsKind = kind{"snapshots of etcd", goingSnapshots}
)

func goingPoints(ctx context.Context, s *session.Session, from, to team.Rule) ([]string, error) {
	all, err := points.Read(ctx, s)
	if err != nil {
		return nil, err
	}

	id := func(p points.Point) string { return p.ID }
	return newlyOutdated(all.Outdated(from.ForPoints()), all.Outdated(to.ForPoints()), id), nil
}

func goingCopies(ctx context.Context, s *session.Session, from, to team.Rule) ([]string, error) {
	replica, err := s.ReplicaStore()
	if err != nil {
		return nil, err
	}
	all, err := offsite.List(ctx, replica)
	if err != nil {
		return nil, err
	}

	id := func(c offsite.Copy) string { return c.ID }
	return newlyOutdated(offsite.Outdated(all, from.ForPoints()), offsite.Outdated(all, to.ForPoints()), id), nil
}

func goingSnapshots(ctx context.Context, s *session.Session, from, to team.Rule) ([]string, error) {
	bucket, err := s.Store()
	if err != nil {
		return nil, err
	}
	all, err := bucket.Snapshots(ctx)
	if err != nil {
		return nil, err
	}

	id := func(snap store.Snapshot) string { return snap.ID }
	return newlyOutdated(backup.OutdatedBy(from, all), backup.OutdatedBy(to, all), id), nil
}

func newlyOutdated[B any](before, after []B, id func(B) string) (ids []string) {
	_, keptBefore := retention.Split(after, before, id)
	for _, b := range keptBefore {
		ids = append(ids, id(b))
	}
	return ids
}
