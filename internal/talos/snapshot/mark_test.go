package snapshot

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	restore "go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.uber.org/zap"
)

// run starts an etcd with the data of a folder.
func run(t *testing.T, dir string) (*clientv3.Client, func()) {
	t.Helper()
	c := embed.NewConfig()
	c.Name, c.Dir, c.LogLevel, c.UnsafeNoFsync = "staging-cp-1", dir, "panic", true
	c.ListenPeerUrls, c.ListenClientUrls = nil, nil
	c.InitialCluster = c.Name + "=http://localhost:2380"
	e, err := embed.StartEtcd(c)
	if err != nil {
		t.Fatal(err)
	}
	<-e.Server.ReadyNotify()
	client := v3client.New(e.Server)
	return client, func() { _ = client.Close(); e.Close() }
}

// taken is a snapshot of a cluster with one key, another that was deleted, and many revisions.
func taken(t *testing.T) []byte {
	t.Helper()
	c, stop := run(t, t.TempDir())
	defer stop()
	for _, value := range []string{"1", "2", "3"} {
		if _, err := c.Put(t.Context(), "kept", value); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.Put(t.Context(), "gone", ""); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Delete(t.Context(), "gone"); err != nil {
		t.Fatal(err)
	}
	r, err := c.Snapshot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// etcd itself accepts the marked file. It has the data, the mark, and no revision of the lost time.
func TestARestoredClusterSaysWhereItComesFrom(t *testing.T) {
	f, err := Scratch()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	if _, err := f.Write(taken(t)); err != nil {
		t.Fatal(err)
	}
	before, err := Inspect(f)
	if err != nil {
		t.Fatal(err)
	}
	if before.Revision != 6 || !slices.Equal(before.Members, []string{"staging-cp-1"}) {
		t.Errorf("it holds %+v", before)
	}
	if err := Mark(f, "kube-system", "bastide-restore", map[string]string{"snapshot": "s1"}, time.Now()); err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(io.NewSectionReader(f, 0, 1<<30))
	if err != nil {
		t.Fatal(err)
	}
	file, dir := filepath.Join(t.TempDir(), "db"), t.TempDir()
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := restore.NewV3(zap.NewNop()).Restore(restore.RestoreConfig{SnapshotPath: file, Name: "staging-cp-1", OutputDataDir: dir,
		PeerURLs: []string{"http://localhost:2380"}, InitialCluster: "staging-cp-1=http://localhost:2380"}); err != nil {
		t.Fatal(err)
	}

	c, stop := run(t, dir)
	defer stop()
	kept, err := c.Get(t.Context(), "kept")
	if err != nil || len(kept.Kvs) != 1 || string(kept.Kvs[0].Value) != "3" {
		t.Errorf("kept is %v %v", kept, err)
	}
	if kept.Header.Revision < before.Revision+ahead {
		t.Errorf("revision %d may have been seen before", kept.Header.Revision)
	}
	mark, err := c.Get(t.Context(), "/registry/configmaps/kube-system/bastide-restore")
	if err != nil || len(mark.Kvs) != 1 || !strings.Contains(string(mark.Kvs[0].Value), `"snapshot":"s1"`) {
		t.Errorf("the mark is %v %v", mark, err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	lost := <-c.Watch(ctx, "kept", clientv3.WithRev(before.Revision+1000)) // a revision of the lost time
	if !errors.Is(lost.Err(), rpctypes.ErrCompacted) {
		t.Errorf("who remembers a lost revision gets %v, not %v", lost.Err(), rpctypes.ErrCompacted)
	}
}

// A copy from a member's disk has no digest.
func TestSign(t *testing.T) {
	whole := database(t, "key", "meta")
	f, err := Scratch()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	if _, err := f.Write(whole[:len(whole)-32]); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second time it has one
		if err := Sign(f); err != nil {
			t.Fatal(err)
		}
		if facts, err := Inspect(f); err != nil || facts.Size != int64(len(whole)) {
			t.Errorf("%+v %v", facts, err)
		}
	}
}

// A second restore, to an older snapshot, has to be ahead of the first one.
func TestRevisionsNeverComeAgain(t *testing.T) {
	now := time.Now()
	first := nextRevision(815, now)
	if second := nextRevision(700, now.Add(time.Minute)); second < first+1000 {
		t.Errorf("after revision %d and a thousand writes comes %d", first, second)
	}
	if next := nextRevision(first, time.Unix(0, 0)); next < first+ahead { // a wrong clock
		t.Errorf("%d comes after %d", next, first)
	}
}
