package node

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.uber.org/zap"
)

// etcd accepts a snapshot with the version of Talos 1.13, and starts with it.
func TestAnOlderSnapshotRestores(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const peer = "http://localhost:2380"
	start := func(dir string) *clientv3.Client {
		c := embed.NewConfig()
		c.Name = "a"
		c.Dir = dir
		c.LogLevel = "panic"
		c.UnsafeNoFsync = true
		c.TickMs = 10
		c.ElectionMs = 100
		c.ListenPeerUrls = nil
		c.ListenClientUrls = nil
		c.InitialCluster = "a=" + peer
		e, err := embed.StartEtcd(c)
		check(err)
		t.Cleanup(e.Close)
		<-e.Server.ReadyNotify()
		return v3client.New(e.Server)
	}
	first := start(t.TempDir())
	_, err := first.Put(t.Context(), "key", "kept")
	check(err)
	r, err := first.Snapshot(t.Context())
	check(err)
	f, err := os.Create(filepath.Join(t.TempDir(), "snapshot"))
	check(err)
	size, err := io.Copy(f, r)
	check(err)
	check(backdate(f, size))
	check(f.Close())

	tool := snapshot.NewV3(zap.NewNop())
	dir := filepath.Join(t.TempDir(), "data")
	if status, err := tool.Status(f.Name()); err != nil || status.Version != olderStorage {
		t.Fatalf("the snapshot is %+v (%v)", status, err)
	}
	check(
		tool.Restore(snapshot.RestoreConfig{SnapshotPath: f.Name(), Name: "a", OutputDataDir: dir, PeerURLs: []string{peer}, InitialCluster: "a=" + peer}))
	if got, err := start(dir).Get(t.Context(), "key"); err != nil || got.Count != 1 {
		t.Errorf("the restored etcd has %v (%v)", got, err)
	}
}
