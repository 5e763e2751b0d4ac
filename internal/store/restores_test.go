package store

import (
	"reflect"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"bastide/internal/outcome"
)

// restoring is a bucket in which a test keeps the record of restores.
type restoring struct {
	*place
	bucket *Store
}

var (
	clusterEntry  = Intent{Snapshot: "monday", Token: "t", Stage: Replacing, Point: PointRestore{Run: "r", Undo: "friday"}}
	databaseEntry = PartRestore{Database: PointDatabase{Name: "app"}, Stage: Replacing, Point: "monday"}
)

const (
	olderEntry    = `{"snapshot":"sunday","point":{"run":"old"}}`
	grantingEntry = `{"parts":[{"database":{"name":"app"},"stage":"replaced","permissions":{"guest":"all"}}]}`
)

func newRestoring(t *testing.T) restoring {
	r := restoring{place: newPlace(t)}
	r.bucket = r.store(Terms{})
	r.must(r.bucket.Ensure(t.Context()))
	return r
}

func (r restoring) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// overwrite does all that a key can do without the right to delete.
func (r restoring) overwrite(text string) {
	r.Helper()
	o, err := r.bucket.put(r.Context(), restoresKey, []byte(text), "application/json")
	r.must(err)
	_, err = r.bucket.put(r.Context(), restoresProof(o.version, o.etag), []byte("{}\n"), "application/json")
	r.must(err)
}

func (r restoring) want(cluster Intent, parts ...PartRestore) {
	r.Helper()
	have, err := r.bucket.StoredRestores(r.Context())
	if err != nil || have.Intent != cluster || !reflect.DeepEqual(have.Parts, parts) {
		r.Fatalf("the record is %#v: %v", have, err)
	}
}

func TestAForgedVersionNeitherHidesNorRevivesARestore(t *testing.T) {
	r := newRestoring(t)
	r.must(r.bucket.SetIntent(t.Context(), clusterEntry))
	earlier, err := r.bucket.get(t.Context(), restoresKey)
	r.must(err)
	r.must(r.bucket.SetPart(t.Context(), databaseEntry))
	forged := []string{"{}", grantingEntry, string(earlier.body), `{"snapshot":"sunday","stage":"replaced"}`}
	for _, text := range append(forged, "no JSON", olderEntry) {
		r.overwrite(text)
		r.want(clusterEntry, databaseEntry)
	}
	r.must(r.bucket.SetIntent(t.Context(), Intent{}))
	r.want(Intent{}, databaseEntry)
	r.must(r.bucket.RemovePart(t.Context(), databaseEntry))
	for _, text := range forged {
		r.overwrite(text)
		r.want(Intent{})
	}
	r.overwrite("no JSON")
	_, err = r.bucket.StoredRestores(t.Context())
	wantError(t, err, outcome.Unknown, "not as bastide wrote it")
	if kept, err := r.bucket.Retire(t.Context(), r.acquire(r.bucket), false); kept || err != nil {
		t.Errorf("the seals keep the bucket: %v", err)
	}
}

func TestTheEntryOfAnOlderReleaseIsNotContinued(t *testing.T) {
	r := newRestoring(t)
	wantAdvice := func() {
		t.Helper()
		have, err := r.bucket.StoredRestores(t.Context())
		wantError(t, err, outcome.Unknown, "finish it with the binary that began it")
		if have.Intent != (Intent{}) {
			t.Errorf("the entry is believed: %#v", have.Intent)
		}
	}
	r.overwrite(olderEntry)
	wantAdvice()

	// Later releases sealed such an entry when they wrote another one.
	history := restoresHistory{store: r.bucket}
	r.must(history.write(t.Context(), []byte(`{"snapshot":"sunday","point":{"run":"old"},"unsealed":true}`)))
	wantAdvice()

	r.must(r.bucket.SetIntent(t.Context(), clusterEntry))
	r.want(clusterEntry)
}

func TestAChangeOfRestoresThatStopsHalfwayLosesNothing(t *testing.T) {
	for _, method := range []string{"PUT", "DELETE"} {
		r := newRestoring(t)
		r.must(r.bucket.SetIntent(t.Context(), clusterEntry))
		r.faults(`{http: [{method: ` + method + `, path: "/bastide-staging/restore.json.*", status: 403}]}`)
		if r.bucket.SetPart(t.Context(), databaseEntry) == nil {
			t.Fatal("a change without a seal counts as done")
		}
		r.faults(`{}`)
		r.want(clusterEntry)
		r.must(r.bucket.SetPart(t.Context(), databaseEntry))
		r.want(clusterEntry, databaseEntry)
	}
}

func TestALateListingUndoesNoChangeOfRestores(t *testing.T) {
	r := newRestoring(t)
	r.bucket.o.Settle = time.Millisecond
	r.faults(`{http: [{method: GET, path: "/**", query: {versions: "*"}, from: 1, count: 3, stale: 1h}]}`)
	r.must(r.bucket.SetIntent(t.Context(), clusterEntry))
	r.must(r.bucket.SetPart(t.Context(), databaseEntry))
	r.want(clusterEntry, databaseEntry)
	if !r.struck() {
		t.Error("no listing was late")
	}
}

func TestTheRecordOfRestoresKeepsFewVersions(t *testing.T) {
	r := newRestoring(t)
	for range mostRestoreVersions/4 + 5 { // each leaves a version, a seal and two markers
		r.must(r.bucket.SetPart(t.Context(), databaseEntry))
		r.must(r.bucket.RemovePart(t.Context(), databaseEntry))
	}
	all, err := r.bucket.list(t.Context(), minio.ListObjectsOptions{Prefix: restoresKey, WithVersions: true})
	r.must(err)
	if record, err := r.bucket.StoredRestores(t.Context()); err != nil || len(record.Parts) > 0 || len(all) > mostRestoreVersions/4 {
		t.Errorf("%d versions give %+v: %v", len(all), record, err)
	}
}
