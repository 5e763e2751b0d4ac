package points

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"bastide/internal/estate"
	"bastide/internal/store"
)

func recordKey(id string) string { return "points/" + id + ".json" }
func etcdKey(id string) string   { return "etcd/point-" + id + ".snap.zst.age" }

// put does all that the cluster's key can do: it adds a version, here with a fitting digest.
func (w *world) put(key string, text []byte) (etag string) {
	name := w.keeper().bucket.Name
	sum := fmt.Sprintf("%x", sha256.Sum256(text))
	o, err := w.storage.Client.PutObject(w.Context(), name, key, bytes.NewReader(text), int64(len(text)), "", sum,
		minio.PutObjectOptions{DisableContentSha256: true, UserMetadata: map[string]string{"Bastide-Sha256": sum}})
	w.must(err)
	return o.ETag
}

// putRecord also writes objects with the names of seals.
func (w *world) putRecord(p store.Point) {
	text, err := json.MarshalIndent(p, "", "  ")
	w.must(err)
	text = append(text, '\n')
	w.put(recordKey(p.ID), text)
	w.put(fmt.Sprintf("%s.%x", recordKey(p.ID), sha256.Sum256(text)), text)
	w.put("points/"+p.ID+".deleting", text)
}

func (w *world) putEtcd(key string) {
	etag := w.put(key, []byte("other data"))
	w.put(key+".json", fmt.Appendf(nil, `{"key": %q, "etag": %q, "checked": "2026-01-01T00:00:00Z"}`, key, etag))
}

// erase deletes the versions under a prefix, the newest first, until it meets one.
func (w *world) erase(prefix, until string) {
	name := w.keeper().bucket.Name
	for v := range w.storage.Client.ListObjectsIter(w.Context(), name, minio.ListObjectsOptions{Prefix: prefix, WithVersions: true}) {
		w.must(v.Err)
		if v.VersionID == until {
			return
		}
		w.must(w.storage.Client.RemoveObject(w.Context(), name, v.Key, minio.RemoveObjectOptions{VersionID: v.VersionID}))
	}
}

// takeUnsealed leaves the versions of format 4.
func (w *world) takeUnsealed() Point {
	p := w.take()
	w.erase(recordKey(p.ID), "")
	p.EtcdETag = ""
	w.putRecord(store.Point{ID: p.ID, Taken: p.Taken, Unfinished: true})
	w.putRecord(p.Point)
	return p
}

func (w *world) nextDay() {
	w.call("POST", "/sim/faults", `events: [{node: `+w.keeper().bucket.Name+`, event: objects-age, params: {prefix: points/, for: 24h}}]`)
}

func eachRelease(t *testing.T, test func(*world, Point)) {
	t.Parallel()
	for name, take := range map[string]func(*world) Point{"sealed": (*world).take, "5f6e5cd4": (*world).takeUnsealed} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1000, 2)
			test(w, take(w))
		})
	}
}

// refused wants a point that no restore takes.
func (w *world) refused(what, id string) Point {
	w.Helper()
	p, err := w.list().Find(id)
	if (p.HasEtcd() && !slices.ContainsFunc(p.Volumes, func(v store.PointVolume) bool { return !p.Has(v.SnapshotID) })) || p.State != Broken {
		w.Fatalf("%s: the point is %s: %v", what, p.State, err)
	}
	return p
}

// repairs wants a point of two volumes to outlast pruning, and to be whole after the advice.
func (w *world) repairs(what, id string) {
	w.Helper()
	w.take()
	w.want(4, Broken, Whole)
	said := w.refused(what, id).Problem().Advice.Text
	for _, m := range regexp.MustCompile(`of (\S+) that are newer than the version ([^ ,;]+)`).FindAllStringSubmatch(said, -1) {
		w.erase(m[1], m[2])
	}
	w.want(4, Whole, Whole)
}

var falseParts = map[string]func(*store.Point){
	"another snapshot": func(p *store.Point) { p.Volumes[0].SnapshotID = p.Volumes[1].SnapshotID },
	"a foreign one":    func(p *store.Point) { p.Volumes[0].SnapshotID = project },
	"another claim":    func(p *store.Point) { p.Volumes[0].Namespace = "other" },
	"another volume":   func(p *store.Point) { p.Volumes[0].VolumeID = project },
	"another time":     func(p *store.Point) { p.Taken = p.Taken.Add(time.Hour) },
	"a removed part":   func(p *store.Point) { p.Volumes = p.Volumes[:1] },
	"an added part": func(p *store.Point) {
		p.Volumes = append(p.Volumes, p.Volumes[0])
		p.Volumes[2].Claim = "other"
	},
}

var falseFacts = map[string]func(*store.Point){
	"an undo":        func(p *store.Point) { p.Undoes.Point = p.ID },
	"another window": func(p *store.Point) { p.WindowMS = 1e9 },
	"a database":     func(p *store.Point) { p.Databases = []store.PointDatabase{{Name: "app", BackupID: project}} },
	"being deleted":  func(p *store.Point) { p.Unfinished = true },
	"being taken":    func(p *store.Point) { *p = store.Point{ID: p.ID, Taken: p.Taken, Unfinished: true} },
}

func (w *world) disbelieves(what string, p store.Point, change func(*store.Point)) {
	w.Helper()
	p.Volumes = slices.Clone(p.Volumes)
	p.EtcdETag = "" // to look like an older release's
	change(&p)
	w.putRecord(p)
	if read := w.refused(what, p.ID); read.Damaged == "" || len(read.Volumes)+len(read.Databases) > 0 {
		w.Fatalf("%s: a restore could use %+v", what, read.Point)
	}
}

func TestAChangedRecordIsNotBelieved(t *testing.T) {
	eachRelease(t, func(w *world, p Point) {
		for _, changes := range []map[string]func(*store.Point){falseParts, falseFacts} {
			for what, change := range changes {
				w.disbelieves(what, p.Point, change)
				w.repairs(what, p.ID)
			}
		}
		w.put(recordKey(p.ID), []byte(`{"id": `))
		w.repairs("cut", p.ID)
		name := w.keeper().bucket.Name
		w.must(w.storage.Client.RemoveObject(w.Context(), name, recordKey(p.ID), minio.RemoveObjectOptions{}))
		w.repairs("deleted", p.ID)
		w.take() // the genuine record is pruned
		w.want(2, Whole)
	})
}

func TestScalewayContradictsARecordWithoutAHistory(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 2)
	p := w.take()
	for what, change := range falseParts {
		w.erase(recordKey(p.ID), "")
		w.disbelieves(what, p.Point, change)
		w.take()
		w.want(4, Broken, Whole)
	}
	late := store.Point{ID: p.ID, Taken: p.Taken, Unfinished: true, Begun: time.Now().Add(time.Hour)}
	if all := Compare([]store.Point{late}, nil, p.parts, nil); all[0].State != Broken {
		t.Errorf("a late record makes orphans %s", all[0].State)
	}
}

func TestInventedRecordsCountForNothing(t *testing.T) {
	eachRelease(t, func(w *world, p Point) {
		w.nextDay()
		w.putRecord(p.Point) // the same bytes again
		w.putRecord(store.Point{ID: strings.Replace(p.ID, "Z", "+00:00", 1), Taken: p.Taken, Unfinished: true})
		for i, volumes := range [][]store.PointVolume{nil, nil, p.Volumes, {{SnapshotID: project}}} {
			at := p.Taken.Add(10*time.Minute + time.Duration(i)*24*time.Hour)
			id := at.Format(time.RFC3339)
			w.putRecord(store.Point{ID: id, Taken: at, Volumes: volumes})
			w.putEtcd(etcdKey(id))
			// Until a point is sealed, one with only etcd may be of an older release.
			if (p.EtcdETag != "" || i > 0) && len(w.refused("invented", id).Volumes) > 0 {
				w.Errorf("a restore could use the volumes of record %d", i)
			}
		}
		w.must(w.keeper().Sweep(w.Context()))
		all := w.list()
		if old := all.Outdated(estate.Retention{Keep: 1}); len(old) > 0 || !all.Due(time.Now(), 24*time.Hour) {
			w.Errorf("no point is due, or these go: %+v", old)
		}
		if latest := all[len(all)-1]; p.EtcdETag != "" && !latest.Invented() && !latest.Unfinished {
			w.Errorf("the latest is %s", latest.ID)
		}
		for _, invented := range all[1:] {
			w.must(w.keeper().Remove(w.Context(), invented))
		}
		w.want(2, Whole)
	})
}

func TestAnOverwrittenSnapshotOfEtcdComesBack(t *testing.T) {
	eachRelease(t, func(w *world, p Point) {
		for _, key := range []string{etcdKey(p.ID), etcdKey(p.ID) + ".json"} {
			w.put(key, []byte("other data"))
			w.repairs(key, p.ID)
		}
		if p.EtcdETag != "" {
			w.putEtcd(etcdKey(p.ID))
			w.repairs("with a fitting proof", p.ID)
		}
		w.put("etcd/point-"+p.ID+".snap.age", []byte("of the same second"))
		all, err := w.keeper().bucket.Snapshots(w.Context())
		if err != nil || all[0].Key != etcdKey(p.ID) {
			w.Errorf("a restore would take the first of %+v: %v", all, err)
		}
		w.want(4, Whole, Whole)
	})
}

func TestAnImportContradictsNoRecord(t *testing.T) {
	eachRelease(t, func(w *world, p Point) {
		w.nextDay()
		volume := w.volumeIn("fr-par-2")
		for !strings.Contains(string(w.call("GET", "/block/v1/zones/fr-par-2/volumes/"+volume, "")), `"available"`) {
			time.Sleep(time.Millisecond)
		}
		w.call("POST", "/block/v1/zones/fr-par-2/snapshots", fmt.Sprintf(
			`{"name": %q, "project_id": %q, "volume_id": %q, "tags": ["bastide:estate=staging", "bastide:point=%s"]}`,
			p.parts[0].Name, project, volume, p.ID))
		w.want(2, Whole)
	})
}

func TestUnsealedPointsWithoutPartsArePruned(t *testing.T) {
	t.Parallel()
	for claims, state := range []State{Whole, Broken} {
		w := newWorld(t, 1000, claims)
		w.must(w.keeper().snapshots.Delete(t.Context(), w.takeUnsealed().parts))
		w.want(0, state)
		time.Sleep(time.Second) // the store's times are whole seconds
		w.take()
		w.want(claims, Whole)
	}
}
