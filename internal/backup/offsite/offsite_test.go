package offsite

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"

	"bastide/internal/backup"
	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/secrets"
	"bastide/internal/sim/postgres"
	"bastide/internal/store"
	"bastide/internal/tier"
)

func TestVolumesComeBackInAnotherRegion(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	home := w.locked("fr-par") // a copy does not need that lock
	w.point("outdated")
	w.copy()
	contents := []string{"first", "second"}
	p := w.point(contents...)
	w.copy()
	w.wantNothingStaged(home)

	// Newer snapshots of etcd push out that of the deleted copy, and no other.
	newer, err := w.bucket.NewSnapshot(t.Context(), time.Now(), store.TakenBySchedule)
	w.must(err)
	newer.Checked = new(time.Now())
	w.must(w.replica.CopySnapshot(t.Context(), newer, func(to io.Writer) error { _, err := io.WriteString(to, "etcd"); return err }))
	snapshots, err := backup.Open(home, secrets.FromReplica)
	w.must(err)
	w.must(snapshots.Prune(t.Context()))
	if all, err := snapshots.List(t.Context()); len(all) != 2 {
		t.Fatalf("%+v: %v", all, err)
	}

	from := w.source(w.locked("nl-ams"))
	w.must(from.Verify(t.Context()))
	for i, v := range p.Volumes {
		w.wantImport(from, v, "nl-ams-2", contents[i], i+1)
	}
}

func TestALostVolumeDoesNotStopTheCopiesOfOthers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.point("old", "lost")
	w.copy()
	p := w.pointWithout([]store.LeftOut{{Namespace: "shop", Claim: "data-1", Why: "its volume is gone", Failed: true}}, "new")
	s := w.session("fr-par", nil)
	all, err := points.Read(t.Context(), s)
	w.must(err)
	copies, err := List(t.Context(), w.replica)
	w.must(err)
	if !Due(all, copies, time.Minute) {
		t.Error("the schedule passes the partial point over")
	}
	w.copy()
	copies, err = List(t.Context(), w.replica)
	w.must(err)
	if len(copies) != 2 || summarize(copies[0]).State != points.Whole || summarize(copies[1]).State != points.Partial {
		t.Fatalf("want the whole copy and a partial one: %+v", copies)
	}
	w.wantImport(Source{Session: w.locked("nl-ams"), Replica: w.replica, Copy: copies[1]}, p.Volumes[0], "nl-ams-2", "new", 1)
}

func TestDumpComesBack(t *testing.T) {
	if postgres.Find() == "" {
		t.Skip("it needs PostgreSQL")
	}
	w := newDatabaseWorld(t)
	w.twinnedPoint()
	w.copy()
	var dump bytes.Buffer
	w.must(w.source(w.session("nl-ams", nil)).Dump(t.Context(), "rdb", &dump))
	if !bytes.HasPrefix(dump.Bytes(), []byte("PGDMP")) {
		t.Fatalf("the dump is %q", dump.String())
	}
}

// stride leaves out most calls in the quick tier.
func stride() int { return tier.Pick(7, 1, 1) }

func TestKilledCopyContinues(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for n := 1; ; n += stride() {
		p := w.point("first", "second")
		var exports atomic.Int64
		ctx, s := w.mortal(n, &exports)
		_, err := Create(ctx, s, "")
		if ctx.Err() == nil {
			w.must(err)
			t.Logf("a copy makes fewer than %d changes", n)
			return
		}
		lock, err := w.bucket.CopyLock().Current(t.Context())
		w.must(err)
		if lock != nil { // its holder is this process, which lives
			if _, err := Create(t.Context(), w.session("fr-par", nil), ""); !errors.Is(err, store.ErrBusy) {
				t.Fatalf("two runs copy at once: %v", err)
			}
			_, err = w.bucket.CopyLock().Unlock(t.Context(), lock.ID)
			w.must(err)
		}
		ctx, s = w.mortal(0, &exports)
		finished, err := List(ctx, w.replica)
		w.must(err)
		for _, c := range finished {
			w.must(Source{Session: s, Replica: w.replica, Copy: c}.Verify(ctx))
		}
		_, err = Create(ctx, s, "")
		w.must(err)
		w.wantNothingStaged(s)
		w.must(w.source(s).Verify(ctx))
		if all, err := Read(ctx, s); len(all) != 1 || all[0].ID != p.ID || exports.Load() > 3 {
			t.Fatalf("killed at change %d: %d exports, %+v, %v", n, exports.Load(), all, err)
		}
	}
}

func TestExportThatOutlivesItsRunIsDeleted(t *testing.T) {
	t.Parallel()
	w := worldAt(t, 50)
	snapshot := "/block/v1/zones/fr-par-1/snapshots/" + w.point("data").Volumes[0].SnapshotID
	w.call("POST", snapshot+"/export-to-object-storage", fmt.Sprintf(`{"bucket": %q, "key": %q}`, w.bucket.Name, store.StagedExports+"a.qcow2"))
	s := w.session("fr-par", nil)
	w.must(Sweep(t.Context(), s))
	if bytes.Contains(w.call("GET", snapshot, ""), []byte("exporting")) {
		t.Error("the file is still to come")
	}
	w.wantNothingStaged(s)
}

func TestKilledImportContinues(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	v := w.point("data").Volumes[0]
	w.copy()
	next := w.locked("fr-par")
	for n := 1; ; n += min(3, stride()) {
		ctx, s := w.mortal(n, nil)
		s.Under(next.Held())
		_, err := w.source(s).Import(ctx, v, "fr-par-2")
		if ctx.Err() == nil {
			w.must(err)
			return
		}
		id := w.wantImport(w.source(next), v, "fr-par-2", "data", 2)
		w.call("PATCH", "/block/v1/zones/fr-par-2/snapshots/"+id, `{"tags": []}`)
	}
}

func TestDamagedCopyIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.point("data")
	w.copy()
	s := w.locked("fr-par")
	copies := store.PointCopies{Store: w.replica}
	part := w.source(s).Copy.Parts[0]
	var good, other bytes.Buffer
	w.must(copies.Download(t.Context(), p.ID, part, &good))
	_, err := age.Decrypt(bytes.NewReader(good.Bytes()), w.key) // a recipient needs no bundle
	w.must(err)
	flipped := bytes.Clone(good.Bytes())
	flipped[len(flipped)/2] ^= 1
	sealed, err := s.Vault().EncryptSnapshot(w.bundle, &other)
	w.must(err)
	_, err = sealed.Write(make([]byte, part.Size))
	w.must(errors.Join(err, sealed.Close()))
	for i, content := range [][]byte{flipped, other.Bytes(), good.Bytes()[:good.Len()-1]} {
		_, err := copies.Upload(t.Context(), p.ID, part.Name, func(to io.Writer) error { _, err := to.Write(content); return err })
		w.must(errors.Join(err, copies.KeepPart(t.Context(), p.ID, part)))
		if err := w.source(s).Verify(t.Context()); !errors.Is(err, ErrDamaged) || outcome.CodeOf(err) != outcome.Refused {
			t.Errorf("damage %d: %v", i, err)
		}
		if _, err := w.source(s).Import(t.Context(), p.Volumes[0], "fr-par-2"); err == nil {
			t.Errorf("damage %d was imported", i)
		}
		w.wantNothingStaged(s)
	}
	w.copy() // a listing shows the last damage
	w.must(w.source(s).Verify(t.Context()))
	w.must(w.replica.ClearSnapshots(t.Context()))
	if err := w.source(s).Verify(t.Context()); !errors.Is(err, ErrDamaged) {
		t.Errorf("without etcd: %v", err)
	}
}

func ofDay(day int) store.Point {
	return store.Point{ID: fmt.Sprint(day), Taken: time.Date(2026, 1, 1+day, 0, 0, 0, 0, time.UTC)}
}

// copiesOf has a letter for each day's copy: whole, of etcd alone, without volumes (s), damaged, unfinished, from
// another origin, or of a point that a restore took. A capital is a whole one that was requested on the same day.
func copiesOf(kinds string) (all []Copy) {
	for day, kind := range kinds {
		c := Copy{Point: ofDay(day)}
		c.Volumes = make([]store.PointVolume, 1)
		c.Databases = make([]store.PointDatabase, 1)
		switch kind {
		case 'e':
			c.Point = ofDay(day)
		case 's':
			c.Volumes = nil
		case 'd':
			c.Damaged = "yes"
		case 'u':
			c.Unfinished = true
		case 'o':
			c.Origin = "other"
		case 'r':
			c.Undoes.Point = "0"
		case 'W':
			c.Taken = all[day-1].Taken.Add(time.Minute)
		}
		all = append(all, c)
	}
	return all
}

func TestWhichCopiesGo(t *testing.T) {
	check := func(file estate.Copies, kinds, want string) {
		all := copiesOf(kinds)
		var have strings.Builder
		for _, c := range outdated(all, all[len(all)-1], file.Retention()) {
			have.WriteString(c.ID)
		}
		if have.String() != want {
			t.Errorf("of %s with %+v, %q go, want %q", kinds, file, &have, want)
		}
	}
	for kinds, want := range map[string]string{"www": "0", "wdw": "", "dww": "0", "ddw": "", "weee": "1", "wuw": "1", "oww": "",
		"wsss": "1", "wrw": "", "wwWWW": "2"} {
		check(estate.Copies{Every: "24h", Keep: 2}, kinds, want)
	}
	check(estate.Copies{Every: "24h", Keep: 1, Daily: 3, Weekly: 1}, "wwwwwwwwww", "653210") // 4 is a Monday
}

func TestDue(t *testing.T) {
	const day = 24 * time.Hour
	all := points.List{{Point: ofDay(1), State: points.Whole}, {Point: ofDay(2), State: points.Partial}}
	copies := []Copy{{Point: ofDay(0)}, {Point: ofDay(1)}}
	if !Due(all, nil, day) || !Due(all, copies[:1], day) || Due(all, copies[:1], 2*day) || Due(all, copies, day) || Due(nil, nil, day) {
		t.Error("the schedule is not kept")
	}
	copies[1].Unfinished = true
	if !Due(all, copies, 2*day) {
		t.Error("an interrupted copy waits")
	}
}

func TestUnimportable(t *testing.T) {
	for size, named := range map[int64]bool{1e9 - 1: true, 1e9: false, 1e12: false, 1e12 + 1: true} {
		if why := Unimportable(store.PointVolume{Size: size}); (why != "") != named {
			t.Errorf("%d: %q", size, why)
		}
	}
}
