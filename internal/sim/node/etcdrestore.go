package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"
)

// etcdRestore is the argument of EtcdCommand that makes a member's data from a snapshot.
const etcdRestore = "restore"

// snapshotPath is where a snapshot waits until etcd is bootstrapped from it.
func (n *node) snapshotPath() string { return n.varPath("etcd.snapshot") }

// restore makes the member's data from the uploaded snapshot, as Talos does: it becomes the only
// member of a new cluster. If it fails, it can leave a part of the data. It runs in a process of its
// own, so that a power loss ends it.
func (e *etcdService) restore(ctx context.Context, skipHash bool) error {
	n := e.node
	if n.live().DamagedSnapshot {
		_ = os.Truncate(n.snapshotPath(), 100) // without the file, the restore fails too
	}
	if err := n.checkSnapshotVersion(); err != nil {
		return err
	}
	peers := n.etcdURLs(etcdPeerPort)
	self := n.hostname() + "="
	text, err := json.Marshal(snapshot.RestoreConfig{
		SnapshotPath: n.snapshotPath(), Name: n.hostname(), OutputDataDir: e.dataDir(), PeerURLs: peers,
		InitialCluster: self + strings.Join(peers, ","+self), SkipHashCheck: skipHash,
	})
	if err != nil {
		return err
	}
	file := n.runFile("etcd.restore")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return err
	}
	c, err := n.launch(append(slices.Clone(n.farm.opt.EtcdProgram), etcdRestore, file), nil, n.logOf("etcd"))
	if err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		c.stop(false)
		return ctx.Err()
	case <-c.done:
	}
	if c.err != nil {
		return errors.New(n.logOf("etcd").last(1))
	}
	return os.Remove(n.snapshotPath())
}

// restoreEtcd is the process of restore.
func restoreEtcd(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var how snapshot.RestoreConfig
	if err := json.Unmarshal(text, &how); err != nil {
		return err
	}
	m := snapshot.NewV3(zap.NewNop())
	if _, err := m.Status(how.SnapshotPath); err != nil {
		return fmt.Errorf("error verifying snapshot: %w", err)
	}
	if err := m.Restore(how); err != nil {
		return fmt.Errorf("error recovering from the snapshot: %w", err)
	}
	return nil
}
