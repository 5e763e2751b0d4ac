package offsite

import (
	"context"
	"errors"
	"fmt"

	"bastide/internal/backup/moment"
	"bastide/internal/backup/points"
	"bastide/internal/backup/source"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
	"bastide/internal/store"
)

const notCopied = "no restore point was copied"

// Create copies a point to the replica, and deletes the outdated copies. The ID may be empty.
func Create(ctx context.Context, s *session.Session, id string) (made Summary, err error) {
	if !s.Estate.CopiesPoints() {
		return made, outcome.Refuse(notCopied, "the file does not ask for copies, so nothing would delete old ones",
			"set backup.copies to {} in the file")
	}
	if _, err := s.Keyring(); err != nil { // it may ask for a key, so not under the lock
		return made, err
	}
	c, err := open(s)
	if err != nil {
		return made, err
	}
	p, err := c.choose(ctx, id)
	if err != nil {
		if left, _ := Left(ctx, s); left { // the first error says more
			err = errors.Join(err, Sweep(ctx, s))
		}
		return made, err
	}
	if p.State == points.Partial {
		s.Notice("warning: the restore point " + p.ID + " is partial, and so is its copy: " + p.Why)
	}
	err = c.locked(ctx, store.CopyOf(p.ID), func(ctx context.Context) error {
		copied, err := c.copy(ctx, p.Point)
		if err == nil {
			made = summarize(copied)
			c.prune(ctx, copied)
			twinsOf(s, c.cloud).prune(api.Optional(ctx), p.Point)
		}
		return err
	})
	if err == nil && s.Estate.Backup.Copies.CheckPeriod() == 0 {
		s.Notice(advice.Sayf("not checked: whether the copy can be read back; run `%s`, or set backup.copies.check",
			advice.Bastide("backup", "check", advice.Env, made.ID, "--from", "replica")).Text)
	}
	return made, err
}

// Left says whether plain data is within reach of other keys: a staged volume, or an exported twin.
func Left(ctx context.Context, s *session.Session) (bool, error) {
	bucket, err := s.Store()
	if err != nil {
		return false, err
	}
	staged, err := store.Staged{Store: bucket, Key: store.StagingPrefix}.Left(ctx)
	if staged || err != nil {
		return staged, err
	}
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return false, err
	}
	return twinsOf(s, cloud).left(ctx)
}

// Sweep deletes that data, if the runs that left it have stopped.
func Sweep(ctx context.Context, s *session.Session) error {
	bucket, err := s.Store()
	if err != nil {
		return err
	}
	c := &copier{session: s, bucket: bucket}
	return c.locked(ctx, "the deletion of staged data", c.sweep)
}

func open(s *session.Session) (c *copier, err error) {
	c = &copier{session: s}
	c.bucket, err = s.Store()
	if err == nil {
		c.copies.Store, err = s.ReplicaStore()
	}
	return c, err
}

func (c *copier) choose(ctx context.Context, id string) (none points.Point, err error) {
	all, err := points.ReadAvailable(ctx, c.session)
	if err != nil {
		return none, err
	}
	copies, err := c.copies.List(ctx)
	if err != nil {
		return none, err
	}
	backups := source.Catalog{Points: all, Copies: copies}
	p, err := backups.ToCopy(moment.ID(id))
	if c.dumpsUnread = all.DumpsUnread(); c.dumpsUnread != nil && len(p.Databases) > 0 {
		if newest, err := backups.ToCopy(moment.Latest); err == nil && id == "" && len(newest.Databases) == 0 {
			return newest, nil // the begun copy must not hold it up
		}
		return none, c.dumpsUnread
	}
	if err != nil || id != "" || !backups.Begun(p) {
		return p, err
	}
	cloud, err := c.session.Cloud(ctx)
	if err != nil {
		return none, err
	}
	// A begun copy that has used up a twin must not hold up a newer point, for example if no scratch database fits.
	lacking, err := c.withoutTwin(ctx, twinsOf(c.session, cloud), p.Point)
	if newest, _ := backups.ToCopy(moment.Latest); len(lacking) > 0 && newest.Taken.After(p.Taken) {
		return newest, nil
	}
	return p, err
}

// locked works under the lock of copies, and leaves that of the estate to other commands.
func (c *copier) locked(ctx context.Context, what string, do func(context.Context) error) error {
	held, err := c.bucket.CopyLock().Acquire(ctx, store.Request{Command: what, Version: c.session.Config().UserAgent})
	if err != nil {
		return err
	}
	defer held.Release(ctx)
	if _, err := c.session.CheckPod(ctx); err != nil {
		return err
	}
	ctx = held.Keep(ctx)
	o := c.session.API()
	o.Decorators = append(o.Decorators, api.Guard(held.Check))
	if c.cloud, _, err = scaleway.New(ctx, o); err != nil {
		return err
	}
	err = do(ctx)
	if lost := held.Err(); err != nil && lost != nil {
		return outcome.Fail(fmt.Sprintf("%s has lost its lock", what),
			"the estate's bucket did not answer for minutes, or was emptied", api.Again)
	}
	return err
}
