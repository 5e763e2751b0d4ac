package backup_test

import (
	"io"
	"os"
	"slices"
	"testing"
	"time"

	"bastide/internal/backup"
	"bastide/internal/command/up"
	"bastide/internal/secrets"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos/talostest"
	"bastide/internal/tier"
	"bastide/test/dataloss/estatetest"
)

const (
	keepOne = "backup: {enabled: true, etcd: {keep: {last: 1, daily: 1, weekly: 1}}}"
	keepTwo = "backup: {enabled: true, etcd: {keep: {last: 2, daily: 1, weekly: 1}}}"
	offsite = "store: {replica: {endpoint: 'https://s3.example.net', region: eu-west-1, bucket: copies}}"
)

func TestMain(m *testing.M) {
	talostest.QuickKeys()
	os.Exit(tier.Run(m))
}

type world struct{ *estatetest.World }

// withEstate gives a test a running estate.
func withEstate(t *testing.T, test func(world), patches ...string) {
	estatetest.Run(t, func(w *estatetest.World) {
		_, err := up.Run(w.Context(), w.Open(), up.Options{})
		w.Must(err)
		test(world{w})
	}, patches...)
}

func (w world) open(from string) *backup.Bucket {
	w.Helper()
	bucket, err := backup.Open(w.Open().Session, from)
	w.Must(err)
	return bucket
}

// upload stores an unchecked snapshot that cannot be opened, a minute after the previous one.
func (w world) upload(to *store.Store, by string) backup.Snapshot {
	w.Helper()
	time.Sleep(time.Minute)
	snap, err := to.NewSnapshot(w.Context(), time.Now(), by)
	w.Must(err)

	w.Must(to.UploadSnapshot(w.Context(), &snap, func(to io.Writer) error {
		_, err := io.WriteString(to, "no database")
		return err
	}))
	return snap
}

// addGood stores a snapshot that counts as good, and returns its ID.
func (w world) addGood(to *store.Store, by string) string {
	w.Helper()
	snap := w.upload(to, by)
	snap.Checked = new(time.Now())
	w.Must(to.ProveSnapshot(w.Context(), snap))
	return snap.ID
}

func (w world) wantAfterPruning(from string, want ...string) {
	w.Helper()
	bucket := w.open(from)
	w.Must(bucket.Prune(w.Context()))
	all, err := bucket.List(w.Context())
	w.Must(err)

	var kept []string
	for _, snap := range all {
		kept = append(kept, snap.ID)
	}
	if !slices.Equal(kept, want) {
		w.Errorf("pruning keeps %q in the %s, want %q", kept, from, want)
	}
}

func (w world) newest() backup.Snapshot {
	w.Helper()
	snap, err := w.open(secrets.FromStore).Find(w.Context(), "")
	w.Must(err)
	return snap
}

func TestPruningKeepsWhatTheFileOrTheRecordedRetentionKeeps(t *testing.T) {
	withEstate(t, func(w world) {
		var ids []string
		for range 4 {
			ids = append(ids, w.addGood(w.Bucket(), store.TakenBySchedule))
		}

		w.Patch("backup: {enabled: false}")
		w.wantAfterPruning(secrets.FromStore, ids...)

		w.Patch("backup: {enabled: true, etcd: {keep: {last: 3, daily: 1, weekly: 1}}}")
		w.wantAfterPruning(secrets.FromStore, ids[1:]...)
		w.WantNo("recorded retention", w.User.Heard())

		w.Patch(keepOne)
		w.wantAfterPruning(secrets.FromStore, ids[2:]...)
		w.Want("recorded retention keeps 1 more than backup.etcd.keep", w.User.Heard())
	}, keepTwo)
}

func TestPruningKeepsSnapshotsThatMightBeNeeded(t *testing.T) {
	estatetest.Run(t, func(base *estatetest.World) {
		w := world{base}
		older := w.addGood(w.Bucket(), store.TakenBySchedule)
		newer := w.addGood(w.Bucket(), store.TakenBySchedule)

		restore := restores.ForNamespace("shop", restores.Source{Snapshot: older})
		w.Must(restores.Write(w.Context(), w.Bucket(), restore))
		w.wantAfterPruning(secrets.FromStore, older, newer)
		w.Must(restores.Remove(w.Context(), w.Bucket(), restore))

		for _, unread := range []string{"team.json", "safeguards.json", "restore.json"} {
			w.Faults(`{path: "~/` + unread + `", status: 403}`)
			w.wantAfterPruning(secrets.FromStore, older, newer)
			w.Want("old snapshots are kept", w.User.Heard())
		}

		w.Faults()
		w.wantAfterPruning(secrets.FromStore, newer)
	}, keepOne)
}

func TestTheReplicaKeepsTheSnapshotOfAPointOnlyForItsCopy(t *testing.T) {
	withEstate(t, func(w world) {
		replica, err := w.Open().ReplicaStore()
		w.Must(err)
		requested := w.addGood(replica, store.TakenByCommand)
		copied := w.addGood(replica, store.TakenForPoint)
		w.addGood(replica, store.TakenForPoint)
		scheduled := w.addGood(replica, store.TakenBySchedule)

		copies := store.PointCopies{Store: replica}
		w.Must(copies.KeepPart(w.Context(), copied, store.CopyPart{Name: store.DatabasePart("app")}))
		w.wantAfterPruning(secrets.FromReplica, requested, copied, scheduled)

		w.Must(copies.Remove(w.Context(), copied))
		w.wantAfterPruning(secrets.FromReplica, requested, scheduled)

		// In the estate's bucket, a point needs no copy.
		ofPoint := w.addGood(w.Bucket(), store.TakenForPoint)
		scheduled = w.addGood(w.Bucket(), store.TakenBySchedule)
		w.wantAfterPruning(secrets.FromStore, ofPoint, scheduled)
	}, keepOne, offsite)
}

func TestJudgeRejectsOnlyADamagedSnapshot(t *testing.T) {
	withEstate(t, func(w world) {
		bucket := w.open(secrets.FromStore)
		w.Must(bucket.StandIn(w.Context()))
		w.Must(w.Bucket().RejectSnapshot(w.Context(), w.newest(), "it was judged with another bundle"))
		w.Must(bucket.Judge(w.Context(), w.newest()))
		if snap := w.newest(); !snap.Good() {
			w.Errorf("want a whole snapshot recorded as good, got %+v", snap)
		}

		damaged := w.upload(w.Bucket(), store.TakenBySchedule)
		w.Faults(`{method: GET, path: "~zst.age$", status: 403}`)
		err := bucket.Judge(w.Context(), damaged)
		if snap := w.newest(); err == nil || snap.Good() || snap.Bad != "" {
			w.Errorf("want an error and no verdict after a failed download, got %v and %+v", err, snap)
		}

		w.Faults()
		err = bucket.Judge(w.Context(), damaged)
		if snap := w.newest(); err != nil || snap.Good() || snap.Bad == "" {
			w.Errorf("want a damaged snapshot recorded as bad without an error, got %v and %+v", err, snap)
		}
	}, keepOne)
}
