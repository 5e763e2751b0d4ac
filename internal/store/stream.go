package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/minio/minio-go/v7"

	"bastide/internal/scaleway/objects"
)

const (
	mostParts   = 1000    // of one object at Scaleway
	rangeSize   = 4 << 20 // bytes of one request of a download
	rangesAhead = 2       // requests that are under way while an answer is used
)

// fetched is the answer to one request of a download. Its content is in memory.
type fetched struct {
	content io.ReadCloser
	etag    string
	err     error
}

// download writes an object of any size to a writer, whose errors it returns unchanged.
func (s *Store) download(ctx context.Context, key string, size int64, to io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var queue []chan fetched
	var asked int64
	etag := ""
	for at := int64(0); at < size; at += rangeSize {
		for ; asked < size && len(queue) <= rangesAhead; asked += rangeSize {
			queue = append(queue, s.fetchRange(ctx, key, asked, min(asked+rangeSize, size)))
		}
		got := <-queue[0]
		queue = queue[1:]
		if got.err == nil && at > 0 && got.etag != etag {
			got.err = errors.New("it was replaced at the same time")
		}
		if got.err != nil {
			return s.objects.CannotTell(fmt.Sprintf("could not read %s in the bucket %s", key, s.Name), got.err)
		}
		etag = got.etag
		n, err := io.Copy(to, got.content)
		_ = got.content.Close()
		if err != nil {
			return err
		}
		if n != min(rangeSize, size-at) {
			return fmt.Errorf("%s in the bucket %s does not have %d bytes", key, s.Name, size)
		}
	}
	return nil
}

func (s *Store) fetchRange(ctx context.Context, key string, from, end int64) chan fetched {
	answer := make(chan fetched, 1)
	go func() {
		var o minio.GetObjectOptions
		if err := o.SetRange(from, end-1); err != nil {
			answer <- fetched{err: err}
			return
		}
		content, info, _, err := s.objects.Client.GetObject(ctx, s.Name, key, o)
		answer <- fetched{content, info.ETag, err}
	}()
	return answer
}

// finish ends an upload that has no head.
func (u *Upload) finish(ctx context.Context) error {
	u.head = []byte{}
	if err := u.sendRest(); err != nil {
		return err
	}
	_, err := u.complete(ctx)
	return err
}

// purge deletes all versions and unfinished uploads under a prefix.
func (s *Store) purge(ctx context.Context, prefix string) error {
	what := fmt.Sprintf("could not delete %s from the bucket %s", strings.TrimSuffix(prefix, "/"), s.Name)
	all, uploads, err := s.under(ctx, prefix)
	if err != nil {
		return s.objects.Failed(what, err)
	}
	for _, u := range uploads {
		err := s.objects.Client.AbortMultipartUpload(ctx, s.Name, u.Key, u.UploadID)
		if err != nil && !objects.Is(err, "NoSuchUpload") {
			return s.objects.Failed(what, err)
		}
	}
	for _, o := range all {
		switch err := s.erase(ctx, o.Key, o.VersionID); {
		case objects.Is(err, "AccessDenied", "ObjectLocked", "InvalidRequest"):
			return s.keptByLock(ctx, what, []minio.RemoveObjectError{{ObjectName: o.Key, VersionID: o.VersionID, Err: err}})
		case err != nil && !objects.Is(err, "NoSuchKey", "NoSuchVersion"):
			return s.objects.Failed(what, err)
		}
	}
	return nil
}

// under lists all versions and unfinished uploads under a prefix.
func (s *Store) under(
	ctx context.Context, prefix string,
) (all []minio.ObjectInfo, uploads []minio.ObjectMultipartInfo, err error) {
	all, err = s.list(ctx, minio.ListObjectsOptions{Prefix: prefix, Recursive: true, WithVersions: true})
	if objects.Is(err, "NotImplemented") { // a store that knows no versions
		all, err = s.list(ctx, minio.ListObjectsOptions{Prefix: prefix, Recursive: true})
	}
	if objects.Is(err, "NoSuchBucket") {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	for u := range s.objects.Client.ListIncompleteUploads(ctx, s.Name, prefix, true) {
		if u.Err != nil {
			return nil, nil, u.Err
		}
		uploads = append(uploads, u)
	}
	return all, uploads, nil
}
