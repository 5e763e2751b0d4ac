package store

import (
	"context"
	"errors"
	"io"

	"github.com/minio/minio-go/v7"

	"bastide/internal/scaleway/objects"
)

// Block Storage exports volumes to the estate's bucket, and imports them from there. Those files are not encrypted.
const (
	StagingPrefix = "staging/"
	StagedExports = StagingPrefix + "export/"
	StagedImports = StagingPrefix + "import/"
)

// Staged is such a file, or one of their folders.
type Staged struct {
	Store *Store
	Key   string
}

// Size is 0 while there is no such file.
func (f Staged) Size(ctx context.Context) (int64, error) {
	s := f.Store
	file, err := s.objects.Client.StatObject(ctx, s.Name, f.Key, minio.StatObjectOptions{})
	if err != nil && !objects.Is(err, "NoSuchKey") {
		return 0, s.objects.CannotTell("could not read the size of "+f.Key+" in the bucket "+s.Name, err)
	}
	return max(0, file.Size), nil
}

// Download writes the file, which has that size, to a writer.
func (f Staged) Download(ctx context.Context, size int64, to io.Writer) error {
	return f.Store.download(ctx, f.Key, size, to)
}

// Upload creates the file, unless write fails. It has to be one object, so its parts grow with its size.
// That takes about 3 MB of memory for each GB. The bucket aborts an upload after a day.
func (f Staged) Upload(ctx context.Context, size int64, write func(io.Writer) error) error {
	u, err := f.Store.startCut(ctx, f.Key, "application/x-qemu-disk", 0, partSizeFor(size))
	if err != nil {
		return err
	}
	if err = write(u); err == nil {
		err = u.finish(ctx)
	}
	if err != nil {
		return errors.Join(err, u.Stop(ctx, true)) // Delete removes the parts
	}
	return nil
}

func partSizeFor(size int64) int { return int(max(PartSize, (size+mostParts-1)/mostParts)) }

// Left says whether any version or unfinished upload is there.
func (f Staged) Left(ctx context.Context) (bool, error) {
	all, uploads, err := f.Store.under(ctx, f.Key)
	if err != nil {
		return false, f.Store.objects.CannotTell("could not list "+f.Key+" in the bucket "+f.Store.Name, err)
	}
	return len(all)+len(uploads) > 0, nil
}

// Delete deletes all versions and unfinished uploads, also when the context has ended.
func (f Staged) Delete(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forRelease)
	defer cancel()
	return f.Store.purge(ctx, f.Key)
}

// CopyLock is the same bucket with another lock. That keeps two runs apart that copy points, which can take hours.
func (s *Store) CopyLock() *Store { return &Store{Bucket: s.Bucket, o: s.o, lockKey: copyLockKey} }

// CopyOf is the command in the lock of a run that copies a point.
func CopyOf(point string) string { return "the copy of " + point }

// Copying says whether a run that lives is copying a point.
func (s *Store) Copying(ctx context.Context, point string) (bool, error) {
	lock, err := s.CopyLock().current(ctx)
	return lock != nil && !lock.Expired && !lock.Ended && lock.Command == CopyOf(point), err
}
