package restore

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"bastide/internal/scaleway/objects"
	"bastide/internal/store"
)

// These folders have what the second and the third release stored.
const (
	format2 = "../../../test/compat/testdata/format2/"
	format3 = "../../../test/compat/testdata/format3/"
)

// The objects are those that a restore or a reboot left when it was killed.
func TestStoredBucketOfAKilledRunOpens(t *testing.T) {
	t.Run("format2", func(t *testing.T) {
		want := store.Lock{ID: "cc990e3051fdc909", Command: "bastide restore env", Version: "bastide/b60df786", Life: "2m0s",
			Acquired: storedTime(t, "2026-12-27T01:18:31.315696247Z"), Expires: storedTime(t, "2026-12-27T01:20:31.315697569Z"),
			Holder: store.Holder{User: "root", Host: "vm", PID: 31363, Boot: "00000000-0000-4000-8000-000000000000",
				Namespace: "pid:[4026531836]", Started: "312300"}}
		openKilledRun(t, format2, want, true)
	})
	t.Run("format3", func(t *testing.T) {
		want := store.Lock{ID: "89b07d019b68cd73", Command: "bastide node reboot env", Version: "bastide/59ee5246", Life: "2m0s", Renewed: 2,
			Acquired: storedTime(t, "2026-12-28T06:35:14.48512349Z"), Expires: storedTime(t, "2026-12-28T06:37:19.606925075Z"),
			Holder: store.Holder{User: "root", Host: "laptop", PID: 26856, Boot: "00000000-0000-4000-8000-000000000000",
				Namespace: "pid:[4026531836]", Started: "288000"},
			Changing: store.Changing{Steps: []string{"power/kept-web-1"},
				Nodes: map[string]time.Time{"kept-web-1": storedTime(t, "2026-12-28T06:35:19.606920056Z")}}}
		openKilledRun(t, format3, want, false)
	})
}

func openKilledRun(t *testing.T, format string, want store.Lock, restoring bool) {
	const alerts = "e7b1ea7b90d14498.json"
	ctx := t.Context()
	s, _ := openStored(t, format)
	kept, err := s.Store()
	must(t, err)
	must(t, kept.Ensure(ctx))
	storage, _, err := objects.New(s.API())
	must(t, err)
	files := map[string][]byte{}
	keys := []string{"lock.json", "alerts/" + alerts}
	if restoring {
		keys = append(keys, "restore.json")
	}
	for _, key := range keys {
		text, err := os.ReadFile(format + "bucket/" + key)
		must(t, err)
		digest := map[string]string{"Bastide-Sha256": fmt.Sprintf("%x", sha256.Sum256(text))}
		_, err = storage.Client.PutObject(ctx, "bastide-kept-fe596db9", key, bytes.NewReader(text), int64(len(text)), "", "",
			minio.PutObjectOptions{UserMetadata: digest})
		must(t, err)
		files[key] = text
	}

	lock, err := kept.Current(ctx)
	must(t, err)
	if lock == nil || !reflect.DeepEqual(lock.Lock, want) || lock.Ended {
		t.Errorf("the lock is %#v, want %#v", lock, want)
	}

	_, err = kept.StoredRestores(ctx)
	if strings.Contains(fmt.Sprint(err), "finish it with the binary that began it") != restoring {
		t.Errorf("the record of restores gives %v", err)
	}

	record, err := kept.AlertRecord(ctx, alerts)
	must(t, err)
	if !bytes.Equal(record, files["alerts/"+alerts]) {
		t.Errorf("the record of alerts is %s", record)
	}
}
