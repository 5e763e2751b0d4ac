package restore

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"reflect"
	"testing"

	"github.com/minio/minio-go/v7"

	"bastide/internal/scaleway/objects"
	"bastide/internal/store"
)

// format2 has what the second release stored.
const format2 = "../../../compat/testdata/format2/"

// The objects are those that a restore left when it was killed.
func TestStoredBucketOfAKilledRestoreOpens(t *testing.T) {
	const alerts = "e7b1ea7b90d14498.json"
	ctx := t.Context()
	s, _ := openStored(t, format2)
	kept, err := s.Store()
	must(t, err)
	must(t, kept.Ensure(ctx))
	storage, _, err := objects.New(s.API())
	must(t, err)
	files := map[string][]byte{}
	for _, key := range []string{"lock.json", "restore.json", "alerts/" + alerts} {
		text, err := os.ReadFile(format2 + "bucket/" + key)
		must(t, err)
		digest := map[string]string{"Bastide-Sha256": fmt.Sprintf("%x", sha256.Sum256(text))}
		_, err = storage.Client.PutObject(ctx, "bastide-kept-fe596db9", key, bytes.NewReader(text), int64(len(text)), "", "",
			minio.PutObjectOptions{UserMetadata: digest})
		must(t, err)
		files[key] = text
	}

	lock, err := kept.Current(ctx)
	must(t, err)
	want := store.Lock{ID: "cc990e3051fdc909", Command: "bastide restore env", Version: "bastide/b60df786", Life: "2m0s",
		Acquired: storedTime(t, "2026-12-27T01:18:31.315696247Z"), Expires: storedTime(t, "2026-12-27T01:20:31.315697569Z"),
		Holder: store.Holder{User: "root", Host: "vm", PID: 31363, Boot: "00000000-0000-4000-8000-000000000000",
			Namespace: "pid:[4026531836]", Started: "312300"}}
	if lock == nil || !reflect.DeepEqual(lock.Lock, want) || lock.Ended {
		t.Errorf("the lock is %#v, want %#v", lock, want)
	}

	intent, err := kept.Intent(ctx)
	must(t, err)
	if want := (store.Intent{Snapshot: "2026-12-27T01:14:12Z", From: "store"}); intent != want {
		t.Errorf("the unfinished restore is %#v, want %#v", intent, want)
	}

	record, err := kept.AlertRecord(ctx, alerts)
	must(t, err)
	if !bytes.Equal(record, files["alerts/"+alerts]) {
		t.Errorf("the record of alerts is %s", record)
	}
}
