package maintain

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/backup"
	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
)

// stores is a bucket with its replica. A snapshot whose ID begins with x does not open.
type stores struct {
	estate      *estate.Estate
	all, copies []store.Snapshot
	fails       string // the method that does
}

func (s *stores) add(id, by string, hoursAgo int, good bool) *stores {
	at := saturday.Add(-time.Duration(hoursAgo) * time.Hour)
	snap := store.Snapshot{ID: id, Key: id, By: by, Taken: at, Written: at}
	if good {
		snap.Checked = &at
	}
	s.all = append(s.all, snap)
	return s
}

func (s *stores) List(context.Context) ([]store.Snapshot, error) { return slices.Clone(s.all), nil }

func (s *stores) Judge(_ context.Context, snap store.Snapshot) error {
	there := &s.all[slices.IndexFunc(s.all, func(o store.Snapshot) bool { return o.Key == snap.Key })]
	if strings.HasPrefix(snap.ID, "x") {
		there.Bad = "it is cut off"
	} else {
		there.Checked = &saturday
	}
	return nil
}

func (s *stores) StandIn(context.Context) error {
	s.add("own", store.TakenInstead, 0, true)
	return nil
}

func (s *stores) Prunable(_ context.Context, all []store.Snapshot, unfinished restores.Record) []store.Snapshot {
	return backup.Outdated(s.estate, all, unfinished)
}

func (s *stores) Prune(context.Context) error {
	if s.fails == "prune" {
		return errors.New("denied")
	}
	old := backup.Outdated(s.estate, s.all, restores.Record{})
	s.all = slices.DeleteFunc(s.all, func(o store.Snapshot) bool { return slices.Contains(old, o) })
	return nil
}

func (s *stores) Copy(_ context.Context, snap store.Snapshot) error {
	s.copies = append(s.copies, snap)
	return nil
}

// play does a round, and says what happened and which snapshots are left.
func (s *stores) runTasks(t *testing.T, l *lock, change func(*round.Round)) string {
	t.Helper()
	s.estate = &estate.Estate{Maintenance: estate.Maintenance{Snapshots: true},
		Backup: &estate.Backup{Etcd: estate.EtcdBackup{Keep: estate.KeepSnapshots{Last: 1, Daily: 1, Weekly: 1}}}}
	r := roundOf(s.estate)
	r.Status.Backup = &status.Backup{Every: time.Hour, All: s.all, Newest: new(s.all[len(s.all)-1])}
	r.InReplica = func() ([]store.Snapshot, error) { return s.copies, nil }
	if change != nil {
		change(r)
	}
	err := (&snapshotTask{Round: r, bucket: s, locker: l, all: slices.Clone(s.all)}).keep(t.Context())
	if (err != nil) != (s.fails != "") || l.taken != l.released {
		t.Errorf("error %v, lock %+v", err, l)
	}
	text := told(r)
	if (&status.Backup{Every: time.Hour, All: s.all, Newest: &s.all[len(s.all)-1]}).Late(saturday) {
		text += " late"
	}
	text += " |"
	for _, snap := range s.all {
		text += " " + snap.ID
	}
	return strings.TrimSpace(text)
}

func TestSnapshotsAreKeptOnce(t *testing.T) {
	const job = store.TakenBySchedule
	for name, c := range map[string]struct {
		*stores
		first, second string
	}{
		"a new one": {new(stores).add("a", job, 1, true).add("b", job, 0, false), "done:check done:delete done:copy | b", "| b"},
		"a bad one": {new(stores).add("a", job, 1, false).add("x", job, 0, false), "done:check done:check done:copy snapshot-bad | a x",
			"snapshot-bad | a x"},
		"only bad ones": {new(stores).add("x1", job, 1, false).add("x2", job, 0, false),
			"done:check done:check done:take done:delete done:copy snapshot-bad | x2 own", "snapshot-bad | x2 own"},
		"the job is late":       {new(stores).add("a", job, 3, true), "done:take done:delete done:copy late | own", "late | own"},
		"late in a next period": {new(stores).add("a", store.TakenInstead, 2, true), "done:take done:delete done:copy late | own", "late | own"},
		"one was missed":        {new(stores).add("a", job, 2, true), "done:copy | a", "| a"},
		"the job is back":       {new(stores).add("a", store.TakenInstead, 1, true).add("b", job, 0, false), "done:check done:delete done:copy | b", "| b"},
	} {
		if got := c.runTasks(t, new(lock), nil); got != c.first {
			t.Errorf("%s: %q, want %q", name, got, c.first)
		}
		idle := new(lock)
		if got := c.runTasks(t, idle, nil); got != c.second || idle.taken > 0 {
			t.Errorf("%s, again: %q with %d locks, want %q", name, got, idle.taken, c.second)
		}
	}
}

func TestSnapshotsAreNotJudgedWithAnotherBundle(t *testing.T) {
	r := roundOf(&estate.Estate{Maintenance: estate.Maintenance{Snapshots: true}})
	r.Status.Nodes = []talos.NodeStatus{{State: reach.Foreign}}
	r.Status.Backup = &status.Backup{All: new(stores).add("a", store.TakenBySchedule, 0, false).all}
	if err := snapshots(t.Context(), r); err != nil || told(r) != "" || len(r.Origins.Unsure) != 1 {
		t.Errorf("%q, %v", told(r), err)
	}
}

func TestSnapshotsAreLeft(t *testing.T) {
	due := func() *stores {
		return new(stores).add("a", store.TakenBySchedule, 1, true).add("b", store.TakenBySchedule, 0, false)
	}
	for want, change := range map[string]func(*round.Round){
		"planned:check planned:delete planned:copy | a b": func(r *round.Round) { r.DryRun = true },
		"needs-admin:check needs-admin:copy | a b":        func(r *round.Round) { r.Rights = 0 },
		"snapshot-unchecked replica-behind | a b":         func(r *round.Round) { r.May.Snapshots = false },
		"busy:check busy:copy | a b":                      func(r *round.Round) { r.Busy = true },
	} {
		if l := new(lock); due().runTasks(t, l, change) != want || l.taken > 0 {
			t.Errorf("%q, want %q and no lock", due().runTasks(t, l, change), want)
		}
	}
	if got := due().runTasks(t, &lock{refusal: store.ErrBusy}, nil); got != "busy:check busy:copy | a b" {
		t.Errorf("a lock that was taken after the reading: %q", got)
	}
	s := due()
	if got := s.runTasks(t, &lock{meanwhile: func() { s.all[len(s.all)-1].Checked = &saturday }}, nil); got != "done:delete done:copy | b" {
		t.Errorf("another run checked it first: %q", got)
	}
	s = due()
	s.fails = "prune"
	if s.runTasks(t, new(lock), nil) != "done:check failed:delete done:copy | a b" {
		t.Error("a failure stops the copy")
	}
	down := func(r *round.Round) { r.InReplica = func() ([]store.Snapshot, error) { return nil, errors.New("503") } }
	if got := due().runTasks(t, new(lock), down); got != "done:check done:delete replica-behind | b" {
		t.Errorf("a replica that is down: %q", got)
	}
}
