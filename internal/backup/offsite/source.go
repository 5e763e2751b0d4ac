package offsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/transfer"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
)

// Source brings the data of a copy back. It never writes to Replica, which may be the folder of another estate.
type Source struct {
	Session *session.Session
	Replica *store.Store
	Copy    Copy
	Earlier string // the copy to advise if this one turns out to be damaged; optional
}

// ErrDamaged is the cause of an error that is due to the content of one copy, so another copy may work.
var ErrDamaged = errors.New("the copy is damaged")

func (s Source) damaged(why string) error {
	do := advice.Sayf("use another one; `%s` lists them",
		advice.Bastide("backup", "list", advice.Env, "--from", "replica"))
	if s.Earlier != "" {
		do = advice.Say("for the copy before it, run the command with --point " + s.Earlier)
	}
	return outcome.Refuse("the copy of the restore point "+s.Copy.ID+" cannot be used", why, do).Because(ErrDamaged)
}

// Verify reads and decrypts every part, and refuses a damaged copy. It changes nothing.
func (s Source) Verify(ctx context.Context) error {
	if s.Copy.Damaged != "" {
		return s.damaged(s.Copy.Damaged)
	}
	snap, found, err := etcdOf(ctx, s.Replica, s.Copy.ID)
	if err != nil || !found {
		return cmp.Or(err, s.damaged("its etcd snapshot is gone or damaged"))
	}
	if err := s.decrypt(ctx, "its etcd snapshot", s.Replica.ReadSnapshot(ctx, snap), newMeter(io.Discard)); err != nil {
		return err
	}
	for _, v := range s.Copy.Volumes {
		if err := s.read(ctx, store.VolumePart(v), "the volume of "+claimOf(v), io.Discard); err != nil {
			return err
		}
	}
	for _, db := range s.Copy.Databases {
		if err := s.Dump(ctx, db.Name, io.Discard); err != nil {
			return err
		}
	}
	return nil
}

// Dump writes the dump of a database, in pg_dump's custom format. After an error, what it wrote is of no use.
func (s Source) Dump(ctx context.Context, database string, to io.Writer) error {
	return s.read(ctx, store.DatabasePart(database), "the database "+database, to)
}

// Import gives a zone a snapshot of a volume, with the tags of the point. It needs the estate's lock, and continues
// what a stopped run has begun.
func (s Source) Import(ctx context.Context, v store.PointVolume, zone string) (snapshotID string, err error) {
	if why := Unimportable(v); why != "" {
		return "", outcome.Refuse("the volume was not imported", why, "decrypt "+
			store.PointCopies{Store: s.Replica}.Folder(s.Copy.ID)+store.VolumePart(v)+
			".age.* with age, and open it with qemu-img")
	}
	cloud, err := s.Session.Cloud(ctx)
	if err != nil {
		return "", err
	}
	bucket, err := s.Session.Store()
	if err != nil {
		return "", err
	}
	staged := store.Staged{Store: bucket, Key: store.StagedImports + store.VolumePart(v)}
	name := fmt.Sprintf("%s-point-%s-%.30s-%.40s", s.Session.Estate.Name, s.Copy.Taken.Format("20060102-150405"),
		v.Namespace, v.Claim)
	file := scaleway.SnapshotFile{Cloud: cloud, Zone: zone, Bucket: bucket.Name, Key: staged.Key}
	snapshotID, err = file.Import(ctx, s.Copy.ID, v.VolumeID, name, func() error {
		return staged.Upload(ctx, s.part(store.VolumePart(v)).Size, func(to io.Writer) error {
			return s.read(ctx, store.VolumePart(v), "the volume of "+claimOf(v), to)
		})
	})
	return snapshotID, errors.Join(err, staged.Delete(ctx))
}

// part is empty if the record lacks it.
func (s Source) part(name string) (none store.CopyPart) {
	if i := slices.IndexFunc(s.Copy.Parts, func(p store.CopyPart) bool { return p.Name == name }); i >= 0 {
		return s.Copy.Parts[i]
	}
	return none
}

func (s Source) read(ctx context.Context, name, what string, to io.Writer) error {
	part := s.part(name)
	if part.Name == "" {
		return s.damaged("it lacks " + what)
	}
	ctx, end := transfer.Show(ctx, "reading "+what+" from the replica")
	defer end()
	defer saveMemory()()
	sealed, pipe := io.Pipe()
	defer func() { _ = sealed.Close() }()
	go func() {
		// The reader gets the error of the download, and closing never fails.
		_ = pipe.CloseWithError(store.PointCopies{Store: s.Replica}.Download(ctx, s.Copy.ID, part, pipe))
	}()
	plain := newMeter(to)
	if err := s.decrypt(ctx, what, sealed, plain); err != nil {
		return err
	}
	if plain.size != part.Size || plain.digest() != part.SHA256 {
		return s.damaged(what + " does not match the digest in the record")
	}
	return nil
}

// decrypt tells damage from a failure of the replica or of the writer.
func (s Source) decrypt(ctx context.Context, what string, sealed io.Reader, to *meter) error {
	keyring, err := s.Session.Keyring()
	if err != nil {
		return err
	}
	from := &watched{Reader: sealed}
	plain, err := keyring.DecryptSnapshot(from)
	if err == nil {
		_, err = io.Copy(to, plain)
	}
	if err != nil {
		return cmp.Or(from.failed, to.failed, ctx.Err(), s.damaged(what+" does not decrypt: "+err.Error()))
	}
	return nil
}

// etcdOf finds the good snapshot of etcd of a point.
func etcdOf(ctx context.Context, in *store.Store, id string) (none store.Snapshot, found bool, err error) {
	all, err := in.Snapshots(ctx)
	for _, snap := range all {
		if snap.ID == id && snap.By == store.TakenForPoint && snap.Good() {
			return snap, true, nil
		}
	}
	return none, false, err
}
