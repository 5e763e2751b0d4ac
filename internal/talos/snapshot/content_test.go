package snapshot

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	restore "go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.uber.org/zap"
	"golang.org/x/crypto/nacl/secretbox"
	coordination "k8s.io/api/coordination/v1"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func scratch(t testing.TB, content []byte) *os.File {
	t.Helper()
	f, err := Scratch()
	must(t, err)
	t.Cleanup(func() { _ = f.Close() })
	_, err = f.Write(content)
	must(t, err)
	return f
}

func contentOf(t testing.TB, f *os.File) []byte {
	t.Helper()
	content, err := io.ReadAll(io.NewSectionReader(f, 0, 1<<40))
	must(t, err)
	return content
}

func put(t *testing.T, c *clientv3.Client, key, value string) {
	t.Helper()
	_, err := c.Put(t.Context(), key, value)
	must(t, err)
}

func snapshotOf(t *testing.T, c *clientv3.Client) *os.File {
	t.Helper()
	r, err := c.Snapshot(t.Context())
	must(t, err)
	content, err := io.ReadAll(r)
	must(t, err)
	return scratch(t, content)
}

// stored is an object as the API server writes it.
func stored(t *testing.T, object interface{ Marshal() ([]byte, error) }) string {
	t.Helper()
	raw, err := object.Marshal()
	must(t, err)
	packed, err := (&runtime.Unknown{Raw: raw}).Marshal()
	must(t, err)
	return "k8s\x00" + string(packed)
}

// recovered is the folder that Talos makes of a file.
func recovered(t *testing.T, f *os.File) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "db")
	dir := t.TempDir()
	must(t, os.WriteFile(file, contentOf(t, f), 0o600))
	_, err := restore.NewV3(zap.NewNop()).Status(file)
	must(t, err)
	must(t, restore.NewV3(zap.NewNop()).Restore(restore.RestoreConfig{SnapshotPath: file, Name: "staging-cp-1", OutputDataDir: dir,
		PeerURLs: []string{"http://localhost:2380"}, InitialCluster: "staging-cp-1=http://localhost:2380"}))
	return dir
}

// The file is from the disk of a member that was full of old revisions, and has raised its alarm.
func TestAFullMemberIsRestoredWithoutItsAlarm(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c, stop := run(t, dir)
	renewed := time.Date(2026, 12, 24, 12, 0, 0, 0, time.UTC)
	lease := func(at time.Time) string {
		return stored(t, &coordination.Lease{Spec: coordination.LeaseSpec{RenewTime: &meta.MicroTime{Time: at}}})
	}
	put(t, c, "/registry/namespaces/kube-system", stored(t, &core.Namespace{ObjectMeta: meta.ObjectMeta{UID: "the-first"}}))
	put(t, c, "/registry/leases/kube-node-lease/wrong-clock", lease(renewed.AddDate(1, 0, 0)))
	put(t, c, "/registry/leases/kube-node-lease/a", lease(renewed))
	put(t, c, "/registry/leases/kube-node-lease/never-renewed", stored(t, &coordination.Lease{}))
	for i := range 40 {
		put(t, c, "busy", fmt.Sprintf("%50000d", i))
	}
	put(t, c, "gone", "")
	_, err := c.Delete(t.Context(), "gone")
	must(t, err)
	stop()
	path := filepath.Join(dir, "member", "snap", "db")
	raise(t, path, 1, 2)

	f := scratch(t, nil)
	must(t, Copy(f, func() (io.ReadCloser, error) { return os.Open(path) }))
	if signed, err := Signed(f); signed || err != nil {
		t.Errorf("a copy from a disk counts as signed: %v", err)
	}
	must(t, Sign(f))
	if signed, err := Signed(f); !signed {
		t.Errorf("it has no digest: %v", err)
	}
	before, err := Inspect(f)
	must(t, err)
	if !before.Written.Equal(renewed) || before.Cluster != "the-first" || !slices.Equal(before.Alarms, []string{"NOSPACE"}) || before.Revision != 47 {
		t.Errorf("it holds %+v", before)
	}
	must(t, Mark(f, "kube-system", "bastide-restore", nil, time.Now()))
	after, err := Inspect(f)
	must(t, err)
	if after.Size > before.Size/10 || after.Alarms != nil || after.Cluster != before.Cluster {
		t.Errorf("of %d bytes, the marked file holds %+v", before.Size, after)
	}

	c, stop = run(t, recovered(t, f))
	defer stop()
	put(t, c, "new", "a write")
	if busy, err := c.Get(t.Context(), "busy"); err != nil || len(busy.Kvs) != 1 || !bytes.HasSuffix(busy.Kvs[0].Value, []byte(" 39")) ||
		busy.Kvs[0].Version != 40 {
		t.Errorf("the last value is lost: %v", err)
	}
	if gone, err := c.Get(t.Context(), "gone"); err != nil || gone.Count != 0 {
		t.Errorf("a deleted key is back: %v %v", gone, err)
	}
}

// raise stores the alarm of a full database, with etcd's own code.
func raise(t *testing.T, path string, members ...uint64) {
	t.Helper()
	db := backend.NewDefaultBackend(zap.NewNop(), path)
	for _, id := range members {
		schema.NewAlarmBackend(zap.NewNop(), db).MustPutAlarm(&etcdserverpb.AlarmMember{MemberID: id, Alarm: etcdserverpb.AlarmType_NOSPACE})
	}
	must(t, db.Close())
}

func TestOriginOf(t *testing.T) {
	t.Parallel()
	ours, theirs := [32]byte{1}, [32]byte{2}
	sealed := func(key *[32]byte) string {
		var nonce [24]byte
		return "k8s:enc:secretbox:v1:key2:" + string(secretbox.Seal(nonce[:], []byte("k8s\x00"), &nonce, key))
	}
	const patched, token = "k8s:enc:kms:v2:vault:x", "kube-system/bootstrap-token-"
	c, stop := run(t, t.TempDir())
	defer stop()
	for name, test := range map[string]struct {
		writes [][2]string // an empty value deletes
		want   Origin
	}{
		"no Secret":             {nil, Origin{}},
		"ours":                  {[][2]string{{"a/b", sealed(&ours)}}, Origin{Own: true}},
		"theirs":                {[][2]string{{"a/b", sealed(&theirs)}}, Origin{Foreign: true, Locked: []string{"a/b"}}},
		"both":                  {[][2]string{{"a/b", sealed(&ours)}, {"a/c", sealed(&theirs)}}, Origin{Own: true, Locked: []string{"a/c"}}},
		"theirs was deleted":    {[][2]string{{"a/b", sealed(&ours)}, {"a/c", sealed(&theirs)}, {"a/c", ""}}, Origin{Own: true}},
		"a patch's keys":        {[][2]string{{"a/b", patched}}, Origin{}},
		"with our token":        {[][2]string{{token + "others", patched}, {token + "abcdef", patched}}, Origin{Own: true}},
		"plain, another token":  {[][2]string{{token + "others", "k8s\x00"}}, Origin{Foreign: true}},
		"our token, their keys": {[][2]string{{token + "abcdef", sealed(&theirs)}}, Origin{Foreign: true, Locked: []string{token + "abcdef"}}},
	} {
		_, err := c.Delete(t.Context(), "/registry/", clientv3.WithPrefix())
		must(t, err)
		for range 2 { // a compaction keeps what its own revision deleted
			put(t, c, "other", "")
		}
		now, err := c.Get(t.Context(), "other")
		must(t, err)
		_, err = c.Compact(t.Context(), now.Header.Revision, clientv3.WithCompactPhysical())
		must(t, err)
		for _, w := range test.writes {
			put(t, c, "/registry/secrets/"+w[0], w[1])
			if w[1] == "" {
				_, err = c.Delete(t.Context(), "/registry/secrets/"+w[0])
				must(t, err)
			}
		}
		got, err := OriginOf(snapshotOf(t, c), Keys{Secretbox: ours[:], Token: "abcdef"})
		got.Etcd = ""
		if err != nil || !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: %+v, want %+v: %v", name, got, test.want, err)
		}
	}
}
