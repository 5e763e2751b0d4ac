package store

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/objects"

	"github.com/minio/minio-go/v7"
)

// Empty removes every version, every delete marker and every upload that was not
// ended. What object lock keeps stays, and the error says how much and until
// when; the rest is gone then. keep says what else stays; nil keeps nothing.
func (b *Bucket) Empty(ctx context.Context, keep func(key string) bool) error {
	what := fmt.Sprintf("could not empty the bucket %s", b.Name)
	things, err := b.everything(ctx, keep)
	if objects.Is(err, "NoSuchBucket") {
		return nil
	}
	if err != nil {
		return b.objects.CannotTell(what, err)
	}
	if err := b.removeAll(ctx, things); err != nil {
		return err
	}
	uploads, err := b.uploads(ctx, keep)
	if err != nil {
		return b.objects.CannotTell(what, err)
	}
	for _, u := range uploads {
		if err := b.objects.Client.AbortMultipartUpload(ctx, b.Name, u.Key, u.UploadID); err != nil && !objects.Is(err, "NoSuchUpload") {
			return b.objects.Failed(what, err)
		}
	}
	return nil
}

func (b *Bucket) everything(ctx context.Context, keep func(string) bool) ([]minio.ObjectInfo, error) {
	all, err := b.list(ctx, minio.ListObjectsOptions{WithVersions: true, Recursive: true})
	return slices.DeleteFunc(all, func(v minio.ObjectInfo) bool { return keep != nil && keep(v.Key) }), err
}

func (b *Bucket) uploads(ctx context.Context, keep func(string) bool) ([]minio.ObjectMultipartInfo, error) {
	var out []minio.ObjectMultipartInfo
	for u := range b.objects.Client.ListIncompleteUploads(ctx, b.Name, "", true) {
		if u.Err != nil {
			return nil, u.Err
		}
		if keep == nil || !keep(u.Key) {
			out = append(out, u)
		}
	}
	return out, nil
}

func (b *Bucket) removeAll(ctx context.Context, things []minio.ObjectInfo) error {
	queue := make(chan minio.ObjectInfo)
	go func() {
		defer close(queue)
		for _, v := range things {
			select {
			case queue <- v:
			case <-ctx.Done():
				return
			}
		}
	}()
	var kept []minio.RemoveObjectError
	var other error
	for failed := range b.objects.Client.RemoveObjects(ctx, b.Name, queue, minio.RemoveObjectsOptions{}) {
		if objects.Is(failed.Err, "AccessDenied", "ObjectLocked", "InvalidRequest") {
			kept = append(kept, failed)
		} else if !objects.Is(failed.Err, "NoSuchVersion", "NoSuchKey") && other == nil {
			other = failed.Err
		}
	}
	what := fmt.Sprintf("could not empty the bucket %s", b.Name)
	switch {
	case ctx.Err() != nil:
		return b.objects.Failed(what, ctx.Err())
	case other != nil:
		return b.objects.Failed(what, other)
	case len(kept) > 0:
		return b.keptByLock(ctx, what, kept)
	}
	return nil
}

// keptByLock explains which versions stay, and until when.
func (b *Bucket) keptByLock(ctx context.Context, what string, kept []minio.RemoveObjectError) error {
	first := kept[0]
	why := fmt.Sprintf("%d versions cannot be deleted, the first is of %s", len(kept), first.ObjectName)
	do := "check in the Scaleway console what protects them"
	mode, until, err := b.objects.Client.GetObjectRetention(ctx, b.Name, first.ObjectName, first.VersionID)
	hold, held := b.objects.Client.GetObjectLegalHold(ctx, b.Name, first.ObjectName,
		minio.GetObjectLegalHoldOptions{VersionID: first.VersionID})
	switch {
	case held == nil && hold != nil && *hold == minio.LegalHoldEnabled:
		why += ", which a legal hold protects"
		do = "lift the legal holds if they are not needed, then run the command again"
	case err == nil && mode != nil && until != nil:
		why += fmt.Sprintf(", which object lock protects in %s mode until %s", *mode, outcome.Time(*until))
		do = "wait until then, then run the command again; in COMPLIANCE mode nobody can delete them earlier"
	default:
		why += ": " + first.Err.Error()
	}
	return outcome.Fail(what, why, do).Because(first.Err)
}

// Remove empties a bucket and removes it. One that is gone already is fine.
func (b *Bucket) Remove(ctx context.Context) error {
	if err := b.Empty(ctx, nil); err != nil {
		return err
	}
	return b.drop(ctx)
}

func (b *Bucket) drop(ctx context.Context) error {
	err := b.objects.Client.RemoveBucket(ctx, b.Name)
	if err == nil || objects.Is(err, "NoSuchBucket") {
		return nil
	}
	what := fmt.Sprintf("could not delete the bucket %s", b.Name)
	if objects.Is(err, "BucketNotEmpty") {
		return outcome.Fail(what, "something was written to it at the same time", "check who uses it, then run the command again").Because(err)
	}
	return b.objects.Failed(what, err)
}

// Retire removes the estate's bucket at the end of its life, if it holds nothing
// but what goes with the estate: lock, proof, journals and images, which can be
// made again. The lock goes last, so that no other run begins before. Anything
// else (backups) is kept, with the bucket, and kept is true. With all nothing is
// kept but what object lock keeps.
func (s *Store) Retire(ctx context.Context, h *Held, all bool) (kept bool, err error) {
	for range 5 {
		kept, err = s.retire(ctx, h, all)
		if !objects.Is(err, "BucketNotEmpty") {
			return kept, err
		}
		ctx = context.WithoutCancel(ctx) // the lock's own has ended with the lock
		if others, looked := s.late(ctx, h); others || looked != nil {
			return true, looked
		}
	}
	return false, err
}

// late says whether another run holds the lock by now. It removes a lock of this
// run that was written after all, long after its answer was given up.
func (s *Store) late(ctx context.Context, h *Held) (others bool, err error) {
	there, err := s.current(ctx)
	switch {
	case objects.Is(err, "NoSuchBucket"):
		return false, nil
	case err != nil || there == nil:
		return false, err
	case there.ID != h.ID:
		return true, nil
	}
	return false, s.eraseLock(ctx, h.ID, there.object.version)
}

func (s *Store) retire(ctx context.Context, h *Held, all bool) (kept bool, err error) {
	things, err := s.everything(ctx, nil)
	if objects.Is(err, "NoSuchBucket") {
		h.end()
		return false, nil
	}
	if err != nil {
		return false, s.objects.CannotTell(fmt.Sprintf("could not read what the estate's bucket %s holds", s.Name), err)
	}
	for _, v := range things {
		if !all && !disposable(v.Key) {
			return true, s.purge(ctx, StagingPrefix)
		}
	}
	if err := s.Empty(ctx, func(key string) bool { return key == lockKey }); err != nil {
		return false, err
	}
	h.Release(ctx)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forRelease)
	defer cancel()
	return false, s.drop(ctx)
}

func disposable(key string) bool {
	return key == lockKey || key == proofKey || key == restoresKey || key == TeamKey || key == copyLockKey ||
		strings.HasPrefix(key, alertsPrefix) || strings.HasPrefix(key, StagingPrefix) ||
		strings.HasPrefix(key, checksPrefix) || strings.HasPrefix(key, restoresKey+".") ||
		strings.HasPrefix(key, journalPrefix) || strings.HasPrefix(key, blueprint.ImagePrefix)
}
