package restore

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"bastide/internal/operation/backup"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/talos/snapshot"
)

// source is the checked snapshot with which etcd starts.
type source struct {
	name     string
	taken    time.Time
	file     *os.File
	recovery *talos.Recovery
	flannel  bool // it is of a cluster with flannel
}

func (s *source) close() {
	if s.file != nil {
		_ = s.file.Close()
	}
}

// request makes a survey plan the restore.
func (s *source) request() session.Request {
	return session.Request{Recovery: s.recovery, Flannel: s.flannel, Amend: func(v *session.Survey) error {
		v.Graph.Restore(s.recovery.Snapshot)
		return nil
	}}
}

// choose finds the snapshot and checks it, so that nothing is deleted for one that cannot be used.
func (r *restore) choose(ctx context.Context) error {
	if named := slices.DeleteFunc([]string{r.ID, r.At, r.File}, func(text string) bool { return text == "" }); len(named) > 1 {
		return outcome.Refuse("nothing was restored", "--snapshot, --at and --file each name a snapshot", "choose one of them")
	}
	before, err := moment(r.At)
	if err == nil {
		err = secrets.EnsureBundle(ctx, r.env.Session)
	}
	if err == nil {
		r.bucket, err = backup.Open(r.env.Session, r.From)
	}
	switch {
	case err != nil:
		return err
	case r.File != "":
		return r.useFile()
	case r.ID != "":
		return r.use(ctx, r.ID)
	}
	all, err := r.bucket.List(ctx)
	if err != nil {
		return err
	}
	r.interrupted = len(all) > 0 && all[len(all)-1].By == store.TakenBeforeRestore // one that finishes takes another
	if snap, ok := store.Choose(all, before); ok {
		return r.use(ctx, snap.ID)
	}
	return outcome.Refuse("there is no snapshot to restore", "the bucket of "+r.env.Estate.Name+" has none that fits",
		"`bastide etcd list ENV` shows all; --file restores a file")
}

// moment reads a time. Without a zone it is in UTC, as in the IDs of snapshots.
func moment(text string) (time.Time, error) {
	for _, form := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateTime, "2006-01-02 15:04", time.DateOnly} {
		if at, err := time.Parse(form, text); err == nil {
			return at, nil
		}
	}
	if text == "" {
		return time.Time{}, nil
	}
	return time.Time{}, outcome.Refuse("nothing was restored", "--at does not understand "+text, "write a time such as 2026-12-24T12:00")
}

func (r *restore) use(ctx context.Context, id string) error {
	snap, err := r.bucket.Find(ctx, id)
	if err != nil {
		return err
	}
	f, facts, err := r.bucket.Download(ctx, snap)
	if err != nil {
		return err
	}
	r.name, r.taken = snap.ID, snap.Taken
	return r.prepare(r.env.Session, f, facts, snap.ID)
}

// useFile takes a file that talosctl wrote, or a copy from a member's disk.
func (r *restore) useFile() error {
	f, err := snapshot.Scratch()
	if err != nil {
		return err
	}
	facts, err := r.copyFile(f)
	if err != nil {
		_ = f.Close()
		return outcome.Refuse("the snapshot "+r.File+" cannot be restored", "", "choose another one; nothing was changed").Because(err)
	}
	return r.prepare(r.env.Session, f, facts, filepath.Base(r.File)+"@"+facts.Digest[:12]) // another file can have the same name
}

func (r *restore) copyFile(to *os.File) (facts snapshot.Facts, err error) {
	from, err := os.Open(r.File)
	if err != nil {
		return facts, err
	}
	defer func() { _ = from.Close() }()
	info, err := from.Stat()
	if err == nil {
		r.name, r.taken = r.File, info.ModTime()
		_, err = io.Copy(to, from)
	}
	if err = cmp.Or(err, snapshot.Sign(to)); err != nil {
		return facts, err
	}
	return snapshot.Inspect(to)
}

// prepare checks that a snapshot is of this cluster, and marks it.
func (c *source) prepare(s *session.Session, f *os.File, facts snapshot.Facts, id string) error {
	c.close()
	c.file = f
	// The Secrets of another estate could not be decrypted, and its nodes are others.
	own := func(member string) bool {
		return strings.HasPrefix(member, s.Estate.Name+"-cp-") || slices.Contains(s.Estate.ControlPlane.Names, member)
	}
	if len(facts.Members) > 0 && !slices.ContainsFunc(facts.Members, own) {
		return outcome.Refuse("the snapshot "+id+" is not of "+s.Estate.Name, "its cluster had the nodes "+strings.Join(facts.Members, ", "),
			"choose another snapshot, or the environment that it is of")
	}
	etcd, err := ownSnapshot(s, f, id)
	if err != nil {
		return err
	}
	if s.Estate.FlannelAddons != nil {
		has, err := snapshot.DaemonSets(f)
		if c.flannel = has["kube-system/kube-flannel"] && !has["kube-system/cilium"]; err != nil {
			return fmt.Errorf("reading the snapshot %s: %w", id, err)
		}
	}
	now := time.Now()
	if err := snapshot.Mark(f, talos.MarkNamespace, talos.MarkName, map[string]string{talos.MarkSnapshot: id, "taken": c.taken.UTC().Format(time.RFC3339),
		"restored": now.UTC().Format(time.RFC3339)}, now); err != nil {
		return fmt.Errorf("preparing the snapshot %s: %w", id, err)
	}
	c.recovery = &talos.Recovery{Snapshot: id, Etcd: etcd, Database: func() io.Reader { return io.NewSectionReader(f, 0, 1<<62) }}
	s.Notice(fmt.Sprintf("the snapshot %s is good: %.1f MB, revision %d", id, float64(facts.Size)/1e6, facts.Revision))
	return nil
}

// ownSnapshot refuses a snapshot whose Secrets the cluster could not read, and returns the version of its etcd.
func ownSnapshot(s *session.Session, f *os.File, id string) (etcd string, err error) {
	bundle, err := s.Bundle()
	if err != nil {
		return "", err
	}
	secrets := bundle.Machine().Secrets
	box, first := base64.StdEncoding.DecodeString(secrets.SecretboxEncryptionSecret)
	cbc, second := base64.StdEncoding.DecodeString(secrets.AESCBCEncryptionSecret)
	origin, err := snapshot.OriginOf(f, snapshot.Keys{Secretbox: box, AESCBC: cbc})
	if err := errors.Join(first, second, err); err != nil {
		return "", fmt.Errorf("reading the snapshot %s: %w", id, err)
	}
	if origin.Foreign {
		return "", outcome.Refuse("the snapshot "+id+" is not of this cluster", "the key in "+s.Vault().Path+" opens none of its Secrets, so it is of another cluster with the same name",
			"choose another snapshot, or restore this one into a new estate with the secrets.age of its own cluster; nothing was changed")
	}
	return origin.Etcd, nil
}

// saveLast keeps the data that a restore is about to delete, in the estate's bucket. quorum says whether etcd
// still had one; without it, the restore can go on with this data.
func saveLast(ctx context.Context, s *session.Session, c *talos.Cluster) (snap store.Snapshot, quorum bool, err error) {
	f, err := snapshot.Scratch()
	if err != nil {
		return snap, true, err
	}
	defer func() { _ = f.Close() }()
	taken, by := time.Now(), store.TakenToRestore
	from, quorum, err := c.LastSnapshot(ctx, f)
	if err != nil {
		return snap, quorum, err
	}
	if _, err := snapshot.Inspect(f); err != nil {
		return snap, quorum, fmt.Errorf("the data of %s: %w", from.Node, err)
	}
	if quorum {
		by = store.TakenBeforeRestore
	}
	own, _ := backup.Open(s, secrets.FromStore) // the lock is in it
	if snap, err = own.Save(ctx, f, taken, by); err == nil {
		s.Notice(fmt.Sprintf("saved the present data of %s as the snapshot %s", from.Node, snap.ID))
	}
	return snap, quorum, err
}
