package compat

import (
	"reflect"
	"testing"

	"bastide/internal/backup/loss"
	"bastide/internal/kube"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/workload/cnpg"
)

func TestStoredEarlyUndoIsTakenAgain(t *testing.T) {
	record := stored[store.Restores](t, seventh, "restores/early.json")

	if undo := restores.FromStored(record).Cluster.Undo(); !undo.Early || undo.Point == "" {
		t.Errorf("the undo is %+v, want an early one", undo)
	}
}

func TestStoredNamespaceRestoreWantsTheNewestData(t *testing.T) {
	parts := restores.FromStored(stored[store.Restores](t, seventh, "restores/newest.json")).Parts

	if len(parts) != 1 || !parts[0].Newest || parts[0].Snapshot == "" {
		t.Errorf("the restores are %+v, want one whose snapshot bastide has chosen", parts)
	}
}

func TestStoredPointDatesItsVolumes(t *testing.T) {
	got := offers{}
	got.leaves("point", reflect.ValueOf(stored[store.Point](t, seventh, "point.json")))
	got.includes(t, seventh, "point")
}

// Only its name says that a snapshot is for rescues, so the test needs no content.
func TestStoredSnapshotForRescuesCountsOnlyThen(t *testing.T) {
	s := seventh.open(t)
	for key := range linesOf(t, seventh.stored+"snapshot-keys.txt") {
		s.bucket.put(t, key, []byte("etcd"))
	}

	kept, err := s.Store()
	check(t, err)
	all, err := kept.Snapshots(t.Context())
	check(t, err)

	got := offers{}
	for i, snapshot := range store.SearchOrder(all) {
		got.add("choice %d of a namespace: %s, for rescues: %t", i+1, snapshot.ID, snapshot.ForRescue())
	}
	got.includes(t, seventh, "snapshots")
}

func TestStoredDatabaseRestoreIsRemembered(t *testing.T) {
	kept, err := seventh.open(t).Store()
	check(t, err)
	notes, err := store.EmptyDatabases{Store: kept}.Read(t.Context())
	check(t, err)

	last := loss.Restores{Databases: notes}.Of(loss.Subject{Name: "app"})

	got := offers{}
	got.add("app: from the point %q, at %s", last.Point, last.At)
	got.includes(t, seventh, "last-restores")
}

func TestStoredDatabaseIsPaused(t *testing.T) {
	manifest := stored[map[string]any](t, seventh, "cluster/paused-database.json")

	if !(cnpg.Database{Object: &kube.Object{Object: manifest}}).Paused() {
		t.Error("today's code would not resume the operator for the database")
	}
}
