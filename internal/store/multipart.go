package store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"

	"github.com/minio/minio-go/v7"
)

// rounds bounds how often something is begun or ended again whose answer was lost.
const rounds = 5

// resume finds the upload that an earlier run left, with its parts, or begins one.
func (s *Store) resume(ctx context.Context, key, contentType string) (id string, had map[int]minio.ObjectPart, err error) {
	what := fmt.Sprintf("could not start the upload of %s to the bucket %s", key, s.Name)
	for range rounds {
		if id, had, err = s.left(ctx, key); err != nil {
			return "", nil, s.objects.CannotTell(what, err)
		}
		if id != "" {
			return id, had, nil
		}
		id, err = s.objects.Client.NewMultipartUpload(ctx, s.Name, key,
			minio.PutObjectOptions{ContentType: contentType, DisableContentSha256: true})
		if err == nil && id != "" {
			return id, nil, nil
		}
		// Unless it was refused there may be an upload whose id was lost, and a
		// listing shows it.
		if objects.Refused(err) || api.Sleep(ctx, s.o.Settle) != nil {
			break
		}
	}
	if err == nil {
		err = errors.New("the store names no upload")
	}
	return "", nil, s.objects.Failed(what, err)
}

// left is the newest upload of a key; "" where there is none. Others are thrown
// away, because each is billed until then.
func (s *Store) left(ctx context.Context, key string) (id string, had map[int]minio.ObjectPart, err error) {
	all, err := s.uploadsOf(ctx, key)
	if err != nil {
		return "", nil, err
	}
	for _, u := range all {
		if id != "" {
			if err := s.objects.Client.AbortMultipartUpload(ctx, s.Name, key, u.UploadID); err != nil && !objects.Is(err, "NoSuchUpload") {
				return "", nil, err
			}
			continue
		}
		had, err = s.partsOf(ctx, key, u.UploadID)
		switch {
		case err == nil:
			id = u.UploadID
		case !objects.Is(err, "NoSuchUpload"):
			return "", nil, err
		}
	}
	return id, had, nil
}

// uploadsOf are the unfinished uploads of one key, newest first.
func (s *Store) uploadsOf(ctx context.Context, key string) ([]minio.ObjectMultipartInfo, error) {
	var out []minio.ObjectMultipartInfo
	keyMarker, idMarker := "", ""
	for {
		page, err := s.objects.Client.ListMultipartUploads(ctx, s.Name, key, keyMarker, idMarker, "", 1000)
		if err != nil {
			return nil, err
		}
		for _, u := range page.Uploads {
			if u.Key == key {
				out = append(out, u)
			}
		}
		if !page.IsTruncated || page.NextKeyMarker == keyMarker && page.NextUploadIDMarker == idMarker {
			break
		}
		keyMarker, idMarker = page.NextKeyMarker, page.NextUploadIDMarker
	}
	slices.SortStableFunc(out, func(a, b minio.ObjectMultipartInfo) int { return b.Initiated.Compare(a.Initiated) })
	return out, nil
}

func (s *Store) partsOf(ctx context.Context, key, id string) (map[int]minio.ObjectPart, error) {
	out := map[int]minio.ObjectPart{}
	for marker := 0; ; {
		page, err := s.objects.Client.ListObjectParts(ctx, s.Name, key, id, marker, 1000)
		if err != nil {
			return nil, err
		}
		for _, p := range page.ObjectParts {
			out[p.PartNumber] = p
		}
		if !page.IsTruncated || page.NextPartNumberMarker <= marker {
			return out, nil
		}
		marker = page.NextPartNumberMarker
	}
}

// usualETag is what most stores call a file that is put together from parts: the MD5 of
// the MD5s of the parts, and their number. One that encrypts with a managed key does not.
func (u *Upload) usualETag() string {
	h := md5.New() // the store's own form
	for n := range u.parts {
		sum := u.sums[n+1]
		h.Write(sum[:])
	}
	return fmt.Sprintf("%s-%d", hex.EncodeToString(h.Sum(nil)), u.parts)
}

// complete makes the parts the file, and returns its ETag. When the answer is lost, or the upload is
// gone because of an earlier attempt, the file itself says whether it worked.
func (u *Upload) complete(ctx context.Context) (string, error) {
	what := fmt.Sprintf("could not join the parts of %s in the bucket %s", u.key, u.s.Name)
	parts := make([]minio.CompletePart, u.parts)
	for n := range parts {
		parts[n] = minio.CompletePart{PartNumber: n + 1, ETag: u.etags[n+1]}
	}
	var last error
	for range rounds {
		file, err := u.s.objects.Client.CompleteMultipartUpload(ctx, u.s.Name, u.key, u.id, parts,
			minio.PutObjectOptions{DisableContentSha256: true})
		if err == nil && file.ETag != "" {
			return unquoted(file.ETag), nil
		}
		last = cmp.Or(err, errors.New("the store names no ETag"))
		if objects.Is(last, "InvalidPart", "InvalidPartOrder", "EntityTooSmall") {
			return "", outcome.Fail(what, "the store received other data than bastide sent: "+last.Error(),
				"run the command again: it sends only what is missing").Because(last)
		}
		if etag, err := u.arrived(ctx); etag != "" || err != nil {
			return etag, err
		}
		if objects.Refused(last) || api.Sleep(ctx, u.s.o.Settle) != nil {
			break
		}
	}
	return "", u.explain(what, last)
}

// arrived returns the file's ETag if the file is there as it was sent, and otherwise "".
func (u *Upload) arrived(ctx context.Context) (string, error) {
	what := fmt.Sprintf("could not read whether %s is in the bucket %s", u.key, u.s.Name)
	file, err := u.s.objects.Client.StatObject(ctx, u.s.Name, u.key, minio.StatObjectOptions{})
	etag := unquoted(file.ETag)
	switch {
	case objects.Is(err, "NoSuchKey"):
		return "", nil
	case err != nil:
		return "", u.s.objects.CannotTell(what, err)
	case file.Size != u.size:
		return "", nil
	case etag == u.usualETag():
		return etag, nil
	case u.partSize != PartSize: // too large to read back
		return "", nil
	}
	// Only the content tells this file from an older one of the same size.
	for n := range u.parts {
		part, partOf, err := u.s.readPart(ctx, u.key, int64(n)*PartSize, u.size)
		if err != nil {
			return "", u.s.objects.CannotTell(what, err)
		}
		if partOf != etag || md5.Sum(part) != u.sums[n+1] {
			return "", nil
		}
	}
	return etag, nil
}

// readPart reads the part that begins at an offset of a file of that size. It also returns the file's ETag.
func (s *Store) readPart(ctx context.Context, key string, at, size int64) (part []byte, etag string, err error) {
	o := minio.GetObjectOptions{}
	if err := o.SetRange(at, min(at+PartSize, size)-1); err != nil {
		return nil, "", err
	}
	content, info, _, err := s.objects.Client.GetObject(ctx, s.Name, key, o)
	if err != nil {
		return nil, "", err
	}
	buffer := bytes.NewBuffer(make([]byte, 0, min(PartSize, size-at)+bytes.MinRead)) // so that it does not grow
	_, err = buffer.ReadFrom(content)
	return buffer.Bytes(), unquoted(info.ETag), cmp.Or(err, content.Close())
}

// tidy removes what a file took the place of, and uploads of it that showed late:
// they are billed and useless. What cannot be removed now is removed by the
// bucket's rules.
func (u *Upload) tidy(ctx context.Context) {
	left, err := u.s.uploadsOf(ctx, u.key)
	for _, other := range left {
		if gone := u.s.objects.Client.AbortMultipartUpload(ctx, u.s.Name, u.key, other.UploadID); gone != nil &&
			!objects.Is(gone, "NoSuchUpload") {
			err = gone
		}
	}
	if err != nil {
		u.s.o.Notice(fmt.Sprintf("could not remove unfinished uploads of %s from the bucket %s: %v", u.key, u.s.Name, err))
	}
	for _, key := range []string{u.key, proofOf(u.key)} {
		all, err := u.s.versions(ctx, key)
		if err == nil && len(all) > 1 {
			err = u.s.eraseAll(ctx, key, all[0].VersionID)
		}
		if err != nil {
			u.s.o.Notice(fmt.Sprintf("could not remove older versions of %s from the bucket %s: %v", key, u.s.Name, err))
		}
	}
}
