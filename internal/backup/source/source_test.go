package source

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/backup/points"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

var volume = store.PointVolume{Namespace: "shop", Claim: "data", Volume: "pvc-first", VolumeID: "first", Zone: "fr-par-2", SnapshotID: "volume"}

func recordOf(day int, v store.PointVolume) store.Point {
	return store.Point{ID: fmt.Sprint("day", day), Taken: time.Date(2026, 12, day, 0, 0, 0, 0, time.UTC), Sealed: true,
		Volumes: []store.PointVolume{v}, Databases: []store.PointDatabase{{Name: "app", BackupID: "database"}}}
}

// localOf is a point that has lost some of "etcd", "volume" and "database". Items without tags belong to the zero time.
func localOf(record store.Point, lostZones []string, lost ...string) points.Point {
	atZero := record
	atZero.Taken = time.Time{}
	atZero.ID = atZero.Taken.Format(time.RFC3339)
	var etcd []store.Snapshot
	if !slices.Contains(lost, "etcd") {
		etcd = []store.Snapshot{{ID: atZero.ID, Key: "etcd/point-" + atZero.ID + ".snap.zst.age", Checked: &record.Taken}}
	}
	parts := slices.DeleteFunc([]scaleway.Item{{CloudID: "volume", Settled: true, Spec: blueprint.VPC{}},
		{CloudID: "database", Settled: true, Spec: blueprint.VPC{}}},
		func(it scaleway.Item) bool { return slices.Contains(lost, it.CloudID) })
	p := points.Compare([]store.Point{atZero}, etcd, parts, lostZones)[0]
	p.Point = record
	return p
}

func copyOf(record store.Point, lost string) store.PointCopy {
	names := map[string]string{"etcd": store.EtcdPart, "volume": store.VolumePart(volume), "database": store.DatabasePart("app")}
	c := store.PointCopy{Point: record, Parts: []store.CopyPart{{Name: names["volume"]}, {Name: names["database"]}}}
	if lost != "" {
		c.Damaged = lost + " is gone"
		c.Lost = []string{names[lost]}
	}
	return c
}

func verdict(b Backup, err error) string {
	switch {
	case err == nil:
		return fmt.Sprintf("%dv%dd", len(b.Volumes), len(b.Databases))
	case strings.Contains(err.Error(), "--point day1 --from replica`"):
		return "ask-copy"
	case strings.Contains(err.Error(), "--point day1`"):
		return "ask-local"
	}
	return "no"
}

// Each row has what the point and its copy have lost. Each cell has the results for the cluster, the cluster with
// --partial, the database, the claim and the namespace's objects. "ask" is a refusal that advises the other place.
func TestEveryScopeSourceAndState(t *testing.T) {
	for _, row := range []struct{ local, copied, fromStore, fromReplica string }{
		{"", "", "1v1d 1v1d 1v1d local local", "1v1d 1v1d 1v1d copied copied"},
		{"", "all", "1v1d 1v1d 1v1d local local", "ask-local ask-local ask-local local copied"},
		{"", "volume", "1v1d 1v1d 1v1d local local", "ask-local 0v1d 1v1d local copied"},
		{"", "database", "1v1d 1v1d 1v1d local local", "ask-local 1v0d ask-local copied copied"},
		{"", "etcd", "1v1d 1v1d 1v1d local local", "ask-local ask-local 1v1d copied copied"},
		{"all", "", "ask-copy ask-copy ask-copy copied copied", "1v1d 1v1d 1v1d copied copied"},
		{"volume", "", "ask-copy 0v1d 1v1d copied local", "1v1d 1v1d 1v1d copied copied"},
		{"zone", "", "ask-copy 0v1d 1v1d copied local", "1v1d 1v1d 1v1d copied copied"},
		{"database", "", "ask-copy 1v1d ask-copy local local", "1v1d 1v1d 1v1d copied copied"},
		{"etcd", "", "ask-copy ask-copy 1v1d local copied", "1v1d 1v1d 1v1d copied copied"},
		{"volume", "all", "no 0v1d 1v1d gone local", "no no ask-local gone copied"},
		{"zone", "all", "no 0v1d 1v1d unreachable local", "no no ask-local unreachable copied"},
		{"database", "database", "no 1v1d no local local", "no 1v0d no copied copied"},
		{"all", "volume", "no no ask-copy gone copied", "no 0v1d 1v1d gone copied"},
		{"all", "all", "no no no absent ", "no no no absent "},
	} {
		var c Catalog
		if row.local == "zone" {
			c.LostZones = []string{volume.Zone}
		}
		if row.local != "all" {
			c.Points = points.List{localOf(recordOf(1, volume), c.LostZones, row.local)}
		}
		if row.copied != "all" {
			c.Copies = []store.PointCopy{copyOf(recordOf(1, volume), row.copied)}
		}
		for _, r := range []Request{{}, {Point: "day1"}, {Replica: true}, {Point: "day1", Replica: true}} {
			partial := r
			partial.Partial = true
			_, objects, _ := c.Objects(r, "shop")
			have := fmt.Sprintf("%s %s %s %s %s", verdict(c.Cluster(r, false)), verdict(c.Cluster(partial, false)),
				verdict(c.Database(r, "app")), c.Claim(r, volume).State, objects)
			if want := map[bool]string{false: row.fromStore, true: row.fromReplica}[r.Replica]; have != want {
				t.Errorf("the point lacks %q and the copy %q, %+v: have %q, want %q", row.local, row.copied, r, have, want)
			}
		}
	}
}

func catalogOf(records ...store.Point) (c Catalog) {
	for _, record := range records {
		c.Points = append(c.Points, localOf(record, nil))
	}
	return c
}

func TestAnUndoAndWhatItsRestoreAbandonedCountOnlyByName(t *testing.T) {
	undo := recordOf(3, volume)
	undo.Undoes.Point = "day1"
	c := catalogOf(recordOf(1, volume), recordOf(2, volume), undo)
	restored := volume
	restored.VolumeID = "from-day1"
	cluster, _ := c.Cluster(Request{Before: undo.Taken}, false)
	database, _ := c.Database(Request{Before: undo.Taken.Add(-25 * time.Hour)}, "app")
	copied, _ := c.ToCopy("")
	have := []string{cluster.ID, database.ID, copied.ID, c.Claim(Request{}, restored).Backup.ID,
		c.Claim(Request{}, volume).Backup.ID, c.Claim(Request{Point: "day3"}, volume).Backup.ID}
	if want := []string{"day2", "day1", "day2", "day1", "day2", "day3"}; !slices.Equal(have, want) {
		t.Errorf("chosen %q, want %q", have, want)
	}
	if d := catalogOf(undo).Claim(Request{Partial: true}, volume); d.State != Gone || !strings.Contains(d.Lack(d.Why), "--point day3") {
		t.Errorf("with only an undo, the claim gets %+v", d)
	}
}

func TestTheLatestPointIsRefusedIfARestoreHasAbandonedIt(t *testing.T) {
	undo := func(day int, of string) store.Point {
		p := recordOf(day, volume)
		p.Undoes.Point = of
		return p
	}
	good := recordOf(1, volume)
	damaged := recordOf(2, volume)

	c := catalogOf(good, damaged, undo(3, "day1"))
	c.Copies = []store.PointCopy{copyOf(damaged, "")}
	for r, newer := range map[*Request]string{{Point: "latest"}: "day2`", {Replica: true}: "day2 --from replica`"} {
		_, err := c.Cluster(*r, false)
		said := fmt.Sprint(err)
		if !strings.Contains(said, "--point day1`") || !strings.Contains(said, "--point "+newer) {
			t.Errorf("%+v: %v", *r, err)
		}
	}
	if b, err := c.Cluster(Request{Point: "day2"}, false); err != nil || b.ID != "day2" {
		t.Errorf("by name: %s, %v", b.ID, err)
	}

	for name, row := range map[string]struct {
		since []store.Point
		want  string
	}{
		"the latest was restored": {[]store.Point{undo(3, "day2")}, "day2"},
		"the restore was undone":  {[]store.Point{undo(3, "day1"), undo(4, "day3")}, "day2"},
		"a point was taken since": {[]store.Point{undo(3, "day1"), recordOf(4, volume)}, "day4"},
	} {
		c := catalogOf(append([]store.Point{good, damaged}, row.since...)...)
		if b, err := c.Cluster(Request{}, false); err != nil || b.ID != row.want {
			t.Errorf("%s: %s, %v", name, b.ID, err)
		}
	}
}

func TestAClaimsOldVolumeIsToldFromItsSuccessor(t *testing.T) {
	for name, isNew := range map[string]bool{volume.Volume: false, "pvc-81698d4c-b585-5b88-9736-70faa7a9f916": false,
		"pvc-81698d4c-b585-4b88-9736-70faa7a9f916": true} {
		next := volume
		next.Volume = name
		d := catalogOf(recordOf(1, volume), recordOf(2, volume), recordOf(3, next)).Claim(Request{}, next)
		if d.Backup.ID != "day3" || (d.Earlier != nil) != isNew || (isNew && d.Earlier.Backup.ID != "day2") {
			t.Errorf("%s: the data is in %s, and earlier data in %+v", name, d.Backup.ID, d.Earlier)
		}
	}
}

func TestOneLostVolumeBlocksOnlyItself(t *testing.T) {
	lacking := recordOf(2, volume)
	lacking.Volumes = nil
	lacking.LeftOut = []store.LeftOut{{Namespace: "shop", Claim: "data", Failed: true}}
	c := catalogOf(recordOf(1, volume), lacking)
	if p, err := c.ToCopy(""); p.ID != "day2" {
		t.Errorf("the copy is of %q: %v", p.ID, err)
	}
	if d := c.Claim(Request{}, volume); d.State != Gone || d.Earlier.Backup.ID != "day1" || c.Claim(Request{Partial: true}, volume).State != Local {
		t.Errorf("the claim gets %+v", d)
	}
	if command := c.Beside(lacking.Taken).String(); !strings.HasSuffix(command, "--point day1") {
		t.Errorf("beside etcd: %s", command)
	}
	if d := (Catalog{CopiesUnread: errors.New("down")}).Claim(Request{}, volume); d.State != Unreachable {
		t.Errorf("without the replica, the claim is %s", d.State)
	}
	c.Copies = []store.PointCopy{copyOf(recordOf(1, volume), ""), copyOf(lacking, "")}
	if b, err := c.Cluster(Request{Replica: true}, false); b.ID != "day1" || b.Skipped != "day2" {
		t.Errorf("the latest copy is %q: %v", b.ID, err)
	}
	broken := Catalog{Copies: []store.PointCopy{copyOf(recordOf(1, volume), ""), copyOf(recordOf(2, volume), "volume")}}
	if _, err := broken.Cluster(Request{Replica: true, Rebuild: "old"}, false); !strings.Contains(fmt.Sprint(err), "--point day1 --rebuild old") {
		t.Errorf("a rebuild from a broken copy ends with %v", err)
	}
}

func TestClaimsThatAreReplacedGetOnePointAndNoGuess(t *testing.T) {
	next := volume
	next.Volume = "pvc-second"
	c := catalogOf(recordOf(1, volume), recordOf(2, next))
	c.Copies = []store.PointCopy{copyOf(recordOf(1, volume), "")}
	for r, want := range map[*Request]string{{}: "--point day1 for its earlier volume", {Point: "latest"}: "day2<nil>",
		{Replica: true}: "day1<nil>", {Point: "day"}: "did you mean day2 or day1?"} {
		if b, err := c.Claims(*r, []store.PointVolume{next}); !strings.Contains(fmt.Sprint(b.ID, err), want) {
			t.Errorf("%+v gives %q: %v", r, b.ID, err)
		}
	}
}
