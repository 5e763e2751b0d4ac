package offsite

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"google.golang.org/protobuf/proto"

	"bastide/internal/backup"
	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
)

const (
	snapshotVariable = "BASTIDE_TEST_SNAPSHOT"
	claims           = 500
)

// BenchmarkPodMemory takes, checks and copies a snapshot of 1 GB as the pod of maintain does, in a process of its own.
// A file stands in for the member of etcd. It needs 8 GB of disk beside the reserve of snapshot.Writer.
func BenchmarkPodMemory(b *testing.B) {
	path := filepath.Join(b.TempDir(), "db")
	(&world{TB: b}).writeDatabase(path, 1e9)
	w := worldAt(b, 1)
	w.must(stagedVolume(w).Upload(b.Context(), 200e6, func(to io.Writer) error {
		_, err := io.CopyN(to, rand.Reader, 200e6)
		return err
	}))
	out, _ := w.timed([]string{"GOMEMLIMIT=90MiB", "GOMAXPROCS=2", snapshot.ScratchVariable + "=" + b.TempDir(),
		snapshotVariable + "=" + path}, os.Args[0], "-test.run=^TestPodProcess$")
	b.Log(out)
	peak := w.numberAfter(out, "peak:")
	b.ReportMetric(float64(peak), "peak-MB")
	if peak >= 200 {
		b.Errorf("it took %d MB of memory", peak)
	}
}

func stagedVolume(w *world) store.Staged {
	return store.Staged{Store: w.bucket, Key: store.StagedExports + "volume.qcow2"}
}

func (w *world) numberAfter(text, label string) (n int) {
	_, rest, _ := strings.Cut(text, label)
	_, err := fmt.Sscan(rest, &n)
	w.must(err)
	return n
}

// memory is a figure of this process, in bytes.
func (w *world) memory(name string) int {
	status, err := os.ReadFile("/proc/self/status")
	w.must(err)
	return w.numberAfter(string(status), name+":") << 10
}

func (w *world) writeDatabase(path string, size int64) {
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true, NoFreelistSync: true})
	w.must(err)
	var revision, written int64
	for written < size {
		w.must(db.Update(func(tx *bolt.Tx) error {
			written = tx.Size()
			keys, err := tx.CreateBucketIfNotExists([]byte("key"))
			w.must(err)
			keys.FillPercent = 0.9
			for range 1000 {
				revision++
				key, value := objectAt(revision)
				pair, err := proto.Marshal(&mvccpb.KeyValue{Key: []byte("/registry/" + key), Value: value, ModRevision: revision})
				w.must(err)
				w.must(keys.Put(mvcc.RevToBytes(mvcc.Revision{Main: revision}, mvcc.NewRevBytes()), pair))
			}
			_, err = tx.CreateBucketIfNotExists([]byte("meta"))
			return err
		}))
	}
	w.must(db.Close())
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	w.must(err)
	w.must(snapshot.Sign(f))
	w.must(f.Close())
}

// objectAt is mostly a pod, an event or a lease. Secrets are encrypted, so they do not compress.
func objectAt(revision int64) (key string, value []byte) {
	object := func(kind string, name int64, fields int) (string, []byte) {
		text := fmt.Appendf(nil, `{"apiVersion":"v1","kind":%q,"metadata":{"name":"app-%d","managedFields":[{"fieldsV1":{`, kind, name)
		for i := range fields {
			text = fmt.Appendf(text, `"f:field-%d":{".":{},"f:name":{},"f:value":{}},`, i)
		}
		return fmt.Sprintf("%ss/shop/app-%d", strings.ToLower(kind), name), fmt.Appendf(text, `".":{}}}],"uid":%q}}`, rand.Text())
	}
	secret := func(size int) (string, []byte) {
		box := make([]byte, size)
		_, _ = rand.Read(box) // it never fails
		return fmt.Sprint("secrets/shop/release-", revision), append([]byte("k8s:enc:secretbox:v1:key2:"), box...)
	}
	switch percent := revision % 100; {
	case revision%2000 == 0:
		return secret(1 << 20)
	case percent == 1:
		return object("PersistentVolume", revision/100%claims, 20)
	case percent == 2:
		return object("PersistentVolumeClaim", revision/100%claims, 20)
	case percent < 10:
		return secret(8000)
	case percent < 40:
		return object("Pod", revision, 150)
	case percent < 80:
		return object("Event", revision, 12)
	}
	return object("Lease", revision%100, 6)
}

// TestPodProcess is the pod of the benchmark.
func TestPodProcess(t *testing.T) {
	path := os.Getenv(snapshotVariable)
	if path == "" {
		t.Skip("BenchmarkPodMemory starts it")
	}
	ctx := t.Context()
	w := withKeys(t, os.Environ())
	defer runtime.KeepAlive(w.ballast())
	begun := time.Now()
	done := func(step string, err error) {
		w.must(err)
		fmt.Printf("%s: %d MB after %.0f s\n", step, w.memory("VmHWM")/1e6, time.Since(begun).Seconds())
	}
	s := w.session("fr-par", nil)
	bucket := backup.In(s, w.bucket)
	c, err := open(s)
	done("start", err)
	w.takeFrom(bucket, path)
	snap, err := bucket.Find(ctx, "")
	done(fmt.Sprintf("take %d keys in %d MB, stored as %d MB", snap.Keys, snap.Size/1e6, snap.Stored/1e6), err)
	done("check", bucket.Judge(ctx, snap))
	w.must(w.replica.ClearSnapshots(ctx))
	done("copy the snapshot", bucket.Copy(ctx, snap))
	w.must(w.replica.ClearSnapshots(ctx))
	_, err = c.send(ctx, snap.ID, "volume", "the volume", func(to io.Writer) error { return stagedVolume(w).Download(ctx, 200e6, to) })
	done("copy a volume", err)
	made, err := Create(ctx, s, snap.ID)
	done("copy the point", err)
	if snap, err = bucket.Find(ctx, made.ID); err != nil || !snap.Good() || snap.Size < 1e9 {
		t.Fatalf("%+v: %v", snap, err)
	}
	fmt.Println("peak:", w.memory("VmHWM")/1e6)
}

// ballast brings the process to 90 MB, for the whole binary and a reading of the status. It adds 15 MB to the heap. The
// rest is outside of GOMEMLIMIT, as the pages of the binary are.
func (w *world) ballast() []byte {
	heap := bytes.Repeat([]byte{1}, 15e6)
	debug.FreeOSMemory()
	_, err := syscall.Mmap(-1, 0, max(1, 90e6-w.memory("VmRSS")), syscall.PROT_READ|syscall.PROT_WRITE,
		syscall.MAP_PRIVATE|syscall.MAP_ANON|syscall.MAP_POPULATE)
	w.must(err)
	return heap
}

// takeFrom does with a file what points.Keeper does with the snapshot that a member sends.
func (w *world) takeFrom(bucket *backup.Bucket, path string) {
	member, err := os.Open(path)
	w.must(err)
	f, err := snapshot.Scratch()
	w.must(err)
	_, err = io.Copy(snapshot.Writer(f), member)
	w.must(err)
	w.must(member.Close())
	_, err = snapshot.Inspect(f)
	w.must(err)
	d := bucket.Database(f)
	objects, _, err := d.Objects(func(key string) bool { return strings.HasPrefix(key, "persistentvolume") })
	if err != nil || len(objects) != 2*claims {
		w.Fatalf("%d objects: %v", len(objects), err)
	}
	snap, err := w.bucket.BeginPoint(w.Context(), w.taken)
	w.must(err)
	w.must(d.SaveAs(w.Context(), snap))
	w.must(w.bucket.KeepPoint(w.Context(), store.Point{ID: snap.ID, Taken: snap.Taken}))
	w.must(d.Close())
}
