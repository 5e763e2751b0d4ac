package compat

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"time"

	"bastide/internal/backup"
	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/backup/source"
	"bastide/internal/secrets"
)

// A point is whole only if its snapshots are found by their tags, and its backups by their names.
func TestStoredPointsAreWhole(t *testing.T) {
	forEach(t, withPoints, func(t *testing.T, r release) {
		s := r.open(t)
		all, err := points.Read(t.Context(), s.Session)
		check(t, err)
		got := offers{}
		got.add("points: %d", len(all))
		for _, p := range all {
			p.Written = time.Time{} // when this test uploaded it
			p.Begun = time.Time{}
			got.leaves(p.ID, reflect.ValueOf(p.Point))
			got.add("state of %s: %s", p.ID, p.State)
		}
		latest, err := source.Catalog{Points: all}.Cluster(source.Request{}, false)
		check(t, err)
		got.add("latest: %s", latest.ID)
		got.snapshots(t, s, secrets.FromStore)
		got.includes(t, r, "points")
	})
}

func TestStoredCopyOpens(t *testing.T) {
	forEach(t, withPoints, func(t *testing.T, r release) {
		s := r.open(t)
		replica, err := s.ReplicaStore()
		check(t, err)
		all, err := offsite.List(t.Context(), replica)
		check(t, err)
		if len(all) != 1 {
			t.Fatalf("the copies are %+v, want one", all)
		}
		source := offsite.Source{Session: s.Session, Replica: replica, Copy: all[0]}
		check(t, source.Verify(t.Context()))
		var dump bytes.Buffer
		check(t, source.Dump(t.Context(), "app", &dump))

		got := offers{}
		all[0].Written = time.Time{} // when this test uploaded it
		got.leaves("copy", reflect.ValueOf(all[0]))
		got.leaves("dump", reflect.ValueOf(dump.Bytes()))
		got.add("the dump begins with: %.5s", dump.Bytes())
		got.snapshots(t, s, secrets.FromReplica)
		got.includes(t, r, "copy")
	})
}

// snapshots opens each snapshot of etcd in the bucket or the replica, and adds what it holds.
func (o offers) snapshots(t *testing.T, s storedEstate, from string) {
	bucket, err := backup.Open(s.Session, from)
	check(t, err)
	all, err := bucket.List(t.Context())
	check(t, err)
	for _, snap := range all {
		file, facts, err := bucket.Download(t.Context(), snap)
		check(t, err)
		check(t, file.Close())
		facts.Written = facts.Written.UTC()
		o.leaves("etcd of "+snap.ID, reflect.ValueOf(facts))
	}
}

// These records have no seal, so only the binary that wrote them may continue. TestStoredSealedRestoresAreUnfinished
// opens those of later releases.
func TestStoredUnsealedRestoresAreRecognised(t *testing.T) {
	s := fourth.open(t)
	kept, err := s.Store()
	check(t, err)

	for _, file := range fourth.glob(t, "restores/restore-*.json") {
		s.bucket.put(t, "restore.json", read(t, file))
		_, err := kept.StoredRestores(t.Context())
		if err == nil || !strings.Contains(err.Error(), "finish it with the binary that began it") {
			t.Errorf("%s gives the error %v, want the advice to use the old binary", file, err)
		}
	}
}
