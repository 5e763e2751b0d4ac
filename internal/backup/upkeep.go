package backup

import (
	"context"
	"errors"
	"os"
	"slices"
	"syscall"

	"bastide/internal/backup/retention"
	"bastide/internal/estate"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/team"
)

// These are the parts of Take and Check, for a caller that decides which of them are due.

// Outdated are the snapshots that the file does not keep. Good ones always stay, and so do the sources of
// unfinished restores.
func Outdated(e *estate.Estate, all []Snapshot, unfinished restores.Record) []Snapshot {
	old := OutdatedBy(team.RetentionOf(e).Etcd, all)
	return slices.DeleteFunc(old, func(s Snapshot) bool { return unfinished.Needing(store.Point{ID: s.ID}) != nil })
}

// OutdatedBy returns the snapshots that a rule gives up. Without a rule, all stay.
func OutdatedBy(rule team.Rule, all []Snapshot) []Snapshot {
	if rule.IsZero() {
		return nil
	}
	return store.Outdated(all, store.Keep{Last: rule.Keep, Daily: rule.Daily, Weekly: rule.Weekly})
}

// Prunable returns the outdated snapshots that the recorded retention gives up too, and says why others stay.
func (s *Bucket) Prunable(ctx context.Context, all []Snapshot, unfinished restores.Record) []Snapshot {
	byFile := Outdated(s.Estate, all, unfinished)
	if len(byFile) == 0 {
		return nil
	}

	recorded, err := s.Memory.Retention(ctx)
	if err != nil {
		s.Warn([]string{"old snapshots are kept: " + err.Error()})
		return nil
	}

	old, spared := retention.Split(byFile, OutdatedBy(recorded.Etcd, all), func(snap Snapshot) string { return snap.Key })
	if len(spared) > 0 {
		s.Warn([]string{retention.KeptBeyond("backup.etcd.keep", len(spared))})
	}
	return old
}

// Judge opens a snapshot, and writes down whether it is good or bad. A bad one is no error.
func (s *Bucket) Judge(ctx context.Context, snap Snapshot) error {
	f, err := s.prove(ctx, &snap)
	if err == nil {
		return f.Close()
	}
	// An error of this machine, such as too little memory, says nothing of the snapshot.
	if why, is := errors.AsType[damaged](err); is && !errors.As(why.error, new(syscall.Errno)) {
		return s.store.RejectSnapshot(ctx, snap, why.Error())
	}
	return err
}

// StandIn takes a snapshot in place of the cluster's job.
func (s *Bucket) StandIn(ctx context.Context) error {
	_, err := s.take(ctx, store.TakenInstead, func(context.Context, Snapshot, *os.File) error { return nil })
	return err
}

// Prune deletes the outdated snapshots.
func (s *Bucket) Prune(ctx context.Context) error { return s.pruneSnapshots(ctx, s.store) }

// Copy gives the replica a copy of a good snapshot.
func (s *Bucket) Copy(ctx context.Context, snap Snapshot) error {
	f, _, err := s.Download(ctx, snap)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	return s.replicate(ctx, snap, f)
}

// releaseUncopied lets the snapshots of points in the replica count as scheduled ones, unless a copy needs them.
func releaseUncopied(ctx context.Context, replica *store.Store, all []Snapshot) error {
	if !slices.ContainsFunc(all, func(snap Snapshot) bool { return snap.By == store.TakenForPoint }) {
		return nil
	}
	copies, err := store.PointCopies{Store: replica}.List(ctx)
	if err != nil {
		return err
	}
	for i, snap := range all {
		needed := slices.ContainsFunc(copies, func(c store.PointCopy) bool { return c.ID == snap.ID })
		if snap.By == store.TakenForPoint && !needed {
			all[i].By = store.TakenBySchedule
		}
	}
	return nil
}
