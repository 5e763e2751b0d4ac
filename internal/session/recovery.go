package session

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"bastide/internal/blueprint"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/talos/snapshot"
)

// EnsureBundle brings the secrets bundle back from its copy if it is missing here.
func (s *Session) EnsureBundle(ctx context.Context) error {
	if there, err := s.Vault().Exists(); there || err != nil {
		return err
	}
	r, err := s.Restore(ctx, FromBoth, false)
	if err == nil {
		s.config.Notice(r.Path + " was missing; it is the newest copy in " + r.From + " again")
	}
	return err
}

// StartWith makes all later plans restore a snapshot of the bucket. It downloads and checks it first,
// so that nothing is deleted for a snapshot that cannot be used.
func (s *Session) StartWith(ctx context.Context, snap store.Snapshot) error {
	f, facts, err := s.openSnapshot(ctx, snap)
	if err != nil {
		return err
	}
	return s.startWith(f, facts, snap.ID, snap.Taken)
}

// SnapshotFile is OpenSnapshot for another program, which needs a file.
func (s *Session) SnapshotFile(ctx context.Context, snap store.Snapshot) (*os.File, error) {
	f, _, err := s.openSnapshot(ctx, snap)
	return f, err
}

// StartWithFile is StartWith for a file that talosctl wrote, or a copy from a member's disk.
func (s *Session) StartWithFile(path string) (taken time.Time, err error) {
	refuse := func(err error) error {
		return outcome.Refuse("the snapshot "+path+" cannot be restored", "", "choose another one; nothing was changed").Because(err)
	}
	from, err := os.Open(path)
	if err != nil {
		return taken, refuse(err)
	}
	defer func() { _ = from.Close() }()
	info, err := from.Stat()
	if err != nil {
		return taken, refuse(err)
	}
	f, err := snapshot.Scratch()
	if err != nil {
		return taken, err
	}
	_, err = io.Copy(f, from)
	if err == nil {
		err = snapshot.Sign(f)
	}
	facts := snapshot.Facts{}
	if err == nil {
		facts, err = snapshot.Inspect(f)
	}
	if err != nil {
		_ = f.Close()
		return taken, refuse(err)
	}
	// Another file can have the same name.
	return info.ModTime(), s.startWith(f, facts, filepath.Base(path)+"@"+facts.Digest[:12], info.ModTime())
}

func (s *Session) startWith(f *os.File, facts snapshot.Facts, id string, taken time.Time) error {
	if s.backup != nil {
		_ = s.backup.Close()
	}
	s.backup = f
	// The Secrets of another estate could not be decrypted, and its nodes are others.
	own := func(member string) bool {
		return strings.HasPrefix(member, s.Estate.Name+"-cp-") || slices.Contains(s.Estate.ControlPlane.Names, member)
	}
	if len(facts.Members) > 0 && !slices.ContainsFunc(facts.Members, own) {
		return outcome.Refuse("the snapshot "+id+" is not of "+s.Estate.Name, "its cluster had the nodes "+strings.Join(facts.Members, ", "),
			"choose another snapshot, or the environment that it is of")
	}
	etcd, err := s.ownSnapshot(f, id)
	if err != nil {
		return err
	}
	if err := s.readPlugIn(); err != nil {
		return fmt.Errorf("reading the snapshot %s: %w", id, err)
	}
	now := time.Now()
	if err := snapshot.Mark(f, talos.MarkNamespace, talos.MarkName, map[string]string{talos.MarkSnapshot: id, "taken": taken.UTC().Format(time.RFC3339),
		"restored": now.UTC().Format(time.RFC3339)}, now); err != nil {
		return fmt.Errorf("preparing the snapshot %s: %w", id, err)
	}
	s.recovery = &talos.Recovery{Snapshot: id, Etcd: etcd, Database: func() io.Reader { return io.NewSectionReader(f, 0, 1<<62) }}
	s.config.Notice(fmt.Sprintf("the snapshot %s is good: %.1f MB, revision %d", id, float64(facts.Size)/1e6, facts.Revision))
	return nil
}

// SaveLast keeps the data that a restore is about to delete, in the estate's bucket. quorum says whether etcd
// still had one; without it, the restore can go on with this data.
func (s *Session) SaveLast(ctx context.Context, v *Survey) (snap store.Snapshot, quorum bool, err error) {
	f, err := snapshot.Scratch()
	if err != nil {
		return snap, true, err
	}
	defer func() { _ = f.Close() }()
	taken, by := time.Now(), store.TakenToRestore
	from, quorum, err := v.Cluster.LastSnapshot(ctx, f)
	if err != nil {
		return snap, quorum, err
	}
	if _, err := snapshot.Inspect(f); err != nil {
		return snap, quorum, fmt.Errorf("the data of %s: %w", from.Node, err)
	}
	if quorum {
		by = store.TakenBeforeRestore
	}
	s.shelf = nil // this one is in the estate's bucket, wherever the chosen one came from
	if snap, err = s.kept.NewSnapshot(ctx, taken, by); err != nil {
		return snap, quorum, err
	}
	if err := s.kept.UploadSnapshot(ctx, &snap, func(to io.Writer) error { return s.packSnapshot(to, f) }); err != nil {
		return snap, quorum, err
	}
	back, facts, err := s.openSnapshot(ctx, snap)
	if err != nil {
		return snap, quorum, err
	}
	_ = back.Close()
	now := time.Now().UTC()
	snap.Checked, snap.Size, snap.Revision, snap.Keys = &now, facts.Size, facts.Revision, facts.Keys
	s.config.Notice(fmt.Sprintf("saved the present data of %s as the snapshot %s", from.Node, snap.ID))
	return snap, quorum, s.kept.ProveSnapshot(ctx, snap)
}

// Present is the snapshot that the running cluster comes from, if its restore was not completed.
func (v *Survey) Present(estate string) string {
	spec, _ := v.Live.Steps[blueprint.ID(blueprint.KindEtcdBootstrap, estate)].Spec.(blueprint.EtcdBootstrap)
	return spec.Snapshot
}

// HasQuorum asks etcd.
func (v *Survey) HasQuorum(ctx context.Context) bool { return v.Cluster.EtcdHealth(ctx).Members.Has() }

// ReadyToReset checks what a restore needs after the control plane nodes were reset: then it is too late
// to find out that another part of the plan cannot be carried out.
func (s *Session) ReadyToReset(ctx context.Context, v *Survey, p plan.Plan) error {
	for _, a := range p.Actions {
		if n, ok := a.Step.Spec.(blueprint.RemovedNode); ok && n.Votes() {
			return outcome.Refuse("the cluster cannot be restored while "+n.Node+" is to be removed", "its member would go on with the old data",
				"raise controlPlane.count again, restore, and lower it then")
		}
	}
	etcd := []blueprint.Kind{blueprint.KindEtcdBootstrap, blueprint.KindEtcdMembers, blueprint.KindKubernetesNodes, blueprint.KindAddOn}
	rest := p.Only(func(a plan.Action) bool { return !slices.Contains(etcd, a.Step.Kind) })
	if err := run.Blocked(rest); err != nil || rest.Empty() {
		return err
	}
	return s.Ready(ctx, v, rest)
}

// ProveRestore makes sure that all control plane nodes serve the data of the snapshot.
func (s *Session) ProveRestore(ctx context.Context, v *Survey) error {
	return v.Cluster.ProveRestore(ctx, time.Now())
}
