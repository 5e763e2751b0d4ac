package offsite

import (
	"cmp"
	"context"
	"errors"
	"io"

	"bastide/internal/backup/loss"
	"bastide/internal/backup/points"
	"bastide/internal/backup/retention"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/transfer"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// copier writes copies. It moves one part at a time, so at most one volume is staged.
type copier struct {
	session *session.Session
	bucket  *store.Store
	copies  store.PointCopies
	cloud   *scaleway.Cloud // set under the lock

	dumpsUnread error // a point without a dump is copied all the same
}

// sweep leaves the files of imports while a run holds the estate's lock, because that may be a restore.
func (c *copier) sweep(ctx context.Context) error {
	var exported error
	if c.dumpsUnread == nil {
		exported = twinsOf(c.session, c.cloud).sweep(ctx)
	}
	unfinished := scaleway.PointSnapshots{Cloud: c.cloud}.AwaitExports(ctx)
	staged := store.Staged{Store: c.bucket, Key: store.StagedExports}
	lock, err := c.bucket.Current(ctx)
	if err == nil && (lock == nil || lock.Expired || lock.Ended) {
		staged.Key = store.StagingPrefix
	}
	return cmp.Or(staged.Delete(ctx), exported, unfinished, err)
}

// copy writes the parts that the replica lacks, and then the record.
func (c *copier) copy(ctx context.Context, p store.Point) (made Copy, err error) {
	if err := c.sweep(ctx); err != nil {
		return made, err
	}
	t := twinsOf(c.session, c.cloud)
	lacking, err := c.withoutTwin(ctx, t, p)
	if err == nil && len(lacking) > 0 {
		err = t.recreate(ctx, p, lacking)
	}
	if err != nil {
		return made, err
	}
	e := c.session.Estate
	made = Copy{Point: p, Origin: c.cloud.Project + "/" + e.Home()}
	add := func(name string, write func() (store.CopyPart, error)) error {
		part, found, err := c.copies.Part(ctx, p.ID, name)
		if err == nil && !found {
			c.session.MarkChanged()
			part, err = write()
		}
		made.Parts = append(made.Parts, part)
		return err
	}
	for _, v := range p.Volumes {
		if err := add(store.VolumePart(v), func() (store.CopyPart, error) { return c.volume(ctx, p.ID, v) }); err != nil {
			return made, err
		}
	}
	for _, db := range p.Databases {
		dump := func() (store.CopyPart, error) { return c.dump(ctx, p, db.Name) }
		if err := add(store.DatabasePart(db.Name), dump); err != nil {
			return made, err
		}
	}
	if err := c.etcd(ctx, p.ID); err != nil {
		return made, err
	}
	return made, c.copies.Keep(ctx, made)
}

func (c *copier) etcd(ctx context.Context, id string) error {
	snap, found, err := etcdOf(ctx, c.bucket, id)
	if err != nil || !found {
		return cmp.Or[error](err, outcome.Fail(notCopied, "the point "+id+" has lost its etcd snapshot",
			advice.Sayf("take another with `%s`", points.TakeOne)))
	}
	return c.copies.Store.CopySnapshot(ctx, snap, func(to io.Writer) error {
		_, err := io.Copy(to, c.bucket.ReadSnapshot(ctx, snap))
		return err
	})
}

func (c *copier) volume(ctx context.Context, id string, v store.PointVolume) (part store.CopyPart, err error) {
	if why := Unimportable(v); why != "" {
		c.session.Notice(why + ": it is copied, but a restore from the replica cannot bring it back")
	}
	staged := store.Staged{Store: c.bucket, Key: store.StagedExports + v.SnapshotID + ".qcow2"}
	file := scaleway.SnapshotFile{Cloud: c.cloud, Zone: v.Zone, Bucket: c.bucket.Name, Key: staged.Key}
	size, err := file.Export(ctx, v.SnapshotID, staged.Size)
	if err == nil {
		part, err = c.send(ctx, id, store.VolumePart(v), "the volume of "+claimOf(v), func(to io.Writer) error {
			return staged.Download(ctx, size, to)
		})
	}
	return part, errors.Join(err, staged.Delete(ctx))
}

// dump exports the twin only when the replica has accepted the upload, because a twin serves once.
func (c *copier) dump(ctx context.Context, p store.Point, database string) (store.CopyPart, error) {
	return c.send(ctx, p.ID, store.DatabasePart(database), "the database "+database, func(to io.Writer) error {
		return twinsOf(c.session, c.cloud).spend(ctx, p, database, to)
	})
}

// withoutTwin are the databases of a point that are still to be copied, and have no twin for that.
func (c *copier) withoutTwin(ctx context.Context, t twins, p store.Point) (lacking []store.PointDatabase, err error) {
	for _, db := range p.Databases {
		_, found, err := c.copies.Part(ctx, p.ID, store.DatabasePart(db.Name))
		if err == nil && !found {
			_, found, err = t.find(ctx, p, db.Name)
		}
		if err != nil {
			return nil, err
		}
		if !found {
			lacking = append(lacking, db)
		}
	}
	return lacking, nil
}

// send encrypts a file on its way to the replica, and writes its receipt.
func (c *copier) send(
	ctx context.Context, id, name, what string, write func(io.Writer) error,
) (part store.CopyPart, err error) {
	keyring, err := c.session.Keyring()
	if err != nil {
		return part, err
	}
	ctx, end := transfer.Show(ctx, "copying "+what+" to the replica")
	defer end()
	defer saveMemory()()
	var plain *meter
	pieces, err := c.copies.Upload(ctx, id, name, func(to io.Writer) error {
		sealed, err := c.session.Vault().EncryptSnapshot(keyring, to)
		if err != nil {
			return err
		}
		plain = newMeter(sealed)
		if err := write(plain); err != nil {
			return err
		}
		return sealed.Close()
	})
	if err != nil {
		return part, err
	}
	part = store.CopyPart{Name: name, Size: plain.size, SHA256: plain.digest(), Pieces: pieces}
	return part, c.copies.KeepPart(ctx, id, part)
}

// prune does not fail a copy: object lock, or a key that may not delete, is a good way to protect the replica.
func (c *copier) prune(ctx context.Context, made Copy) {
	all, unlisted := c.copies.List(ctx)
	unfinished, unread := restores.Read(ctx, c.bucket)
	recorded, unknown := c.session.Memory.Retention(ctx) // only now, because up may have changed it during the copy
	if err := cmp.Or(unlisted, unread, unknown); err != nil {
		c.session.Notice("old copies are kept in the replica: " + err.Error())
		return
	}

	byFile := outdated(all, made, c.session.Estate.Backup.Copies.Retention())
	byRecord := outdated(all, made, recorded.Copies.ForPoints())
	going, spared := retention.Split(byFile, byRecord, func(old Copy) string { return old.ID })
	if len(spared) > 0 {
		c.session.Notice(retention.KeptBeyond("backup.copies", len(spared)))
	}

	guard := loss.NewGuard(ctx, loss.Live{Session: c.session}, usable(all))
	for _, old := range going {
		if unfinished.Needing(old.Point) != nil {
			c.session.Notice("the copy " + old.ID + " is kept in the replica, because an unfinished restore needs it")
			continue
		}
		if why := guard.Keeps(old.ID); why != "" {
			c.session.Notice("the copy " + old.ID + " is kept in the replica, because " + why)
			continue
		}
		if err := c.copies.Remove(ctx, old.ID); err != nil {
			c.session.Notice("the copy " + old.ID + " is kept in the replica for now: " + err.Error())
			continue
		}
		c.session.Notice("deleted the copy " + old.ID + " from the replica, as backup.copies says")
	}
}

// usable are the records of the copies, with the parts that are whole.
func usable(copies []Copy) (all []store.Point) {
	for _, c := range copies {
		all = append(all, loss.Usable(c.Point, func(v store.PointVolume) bool { return c.Has(store.VolumePart(v)) },
			func(db store.PointDatabase) bool { return c.Has(store.DatabasePart(db.Name)) }))
	}
	return all
}
