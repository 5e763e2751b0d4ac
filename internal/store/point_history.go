package store

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"bastide/internal/scaleway/objects"
)

// The cluster's key can add versions to the bucket, but cannot delete. So it can neither remove the first version of a
// record, nor make a delete marker. A proof is such a marker, whose name says what bastide vouches for. Unlike a
// signature, it needs no secret that could be rotated or lost, and every reader can check it.

// deletionProof says that a run has begun to delete a point.
func deletionProof(id string) string { return pointsPrefix + id + ".deleting" }

// recordProof says that a run has finished a point with this record.
func recordProof(id string, text []byte) string {
	return fmt.Sprintf("%s.%x", pointKey(id), sha256.Sum256(text))
}

// writeProof writes the object first, because a store need not keep a marker that hides nothing.
func (s *Store) writeProof(ctx context.Context, key string) error {
	if _, err := s.put(ctx, key, []byte("{}\n"), "application/json"); err != nil {
		return err
	}
	return s.erase(ctx, key, "")
}

// pointHistory is what a listing of versions tells of a point.
type pointHistory struct {
	store    *Store
	named    Point              // only its ID and time
	versions []minio.ObjectInfo // of its record, the oldest first
	proofs   []string           // of its record; format 4 has none
	deleted  bool               // a delete marker hides its record
	deleting bool
}

// pointHistories lists those of all points, or of the one with an ID.
func (s *Store) pointHistories(ctx context.Context, only string) (all []*pointHistory, err error) {
	listed, err := s.list(ctx, minio.ListObjectsOptions{Prefix: pointsPrefix + only, Recursive: true, WithVersions: true})
	byID := map[string]*pointHistory{}
	for _, o := range slices.Backward(listed) {
		id, _, _ := strings.Cut(strings.TrimPrefix(o.Key, pointsPrefix), ".")
		taken, err := time.Parse(time.RFC3339, id)
		if err != nil || id != taken.UTC().Format(time.RFC3339) { // another spelling would share a real point's parts
			continue
		}
		if byID[id] == nil {
			byID[id] = &pointHistory{store: s, named: Point{ID: id, Taken: taken, Written: taken}}
			all = append(all, byID[id])
		}
		byID[id].add(o)
	}
	return all, err
}

func (h *pointHistory) add(o minio.ObjectInfo) {
	record := pointKey(h.named.ID)
	switch {
	case o.Key == record && o.IsDeleteMarker:
		h.deleted = h.deleted || o.IsLatest
	case o.Key == record:
		h.versions = append(h.versions, o)
	case o.IsDeleteMarker && o.Key == deletionProof(h.named.ID):
		h.deleting = true
	case o.IsDeleteMarker && strings.HasPrefix(o.Key, record+"."):
		h.proofs = append(h.proofs, o.Key)
	}
}

// point is what can be believed of the record; empty if there is none.
func (h *pointHistory) point(ctx context.Context) (p Point, err error) {
	var etag string
	if len(h.versions) > 0 && !h.deleted {
		if p, etag, err = h.read(ctx, ""); err != nil { // the listing may lack the newest version
			return p, err
		}
	}
	if h.deleting {
		if p.ID == "" {
			p = h.named
		}
		p.Unfinished = true
		p.Sealed = true
	}
	if p.ID == "" || p.Sealed || p.Damaged != "" {
		return p, nil
	}
	original, err := h.original(ctx)
	if len(h.proofs) > 0 || (original.Key != "" && unquoted(original.ETag) != etag) {
		return h.damaged("was overwritten"), err
	}
	return p, err
}

func (h *pointHistory) damaged(how string) Point {
	p := h.named
	p.Written = h.versions[0].LastModified
	p.Damaged = "its record " + pointKey(p.ID) + " in the estate's bucket " + how
	return p
}

// read reads a version of the record, or the current one. The point is empty if that is gone.
func (h *pointHistory) read(ctx context.Context, version string) (p Point, etag string, err error) {
	o, err := h.store.getVersion(ctx, pointKey(h.named.ID), version)
	switch {
	case objects.Is(err, "NoSuchKey", "NoSuchVersion"):
		return p, "", nil
	case err != nil && !errors.Is(err, errDamaged):
		return p, "", err
	case err != nil || json.Unmarshal(o.body, &p) != nil || p.ID != h.named.ID || !p.Taken.Equal(h.named.Taken):
		return h.damaged("is damaged"), "", nil
	}
	etag = unquoted(o.etag)
	// Writing the same record again does not make a point younger.
	first := slices.IndexFunc(h.versions, func(v minio.ObjectInfo) bool { return unquoted(v.ETag) == etag })
	p.Written = h.versions[max(0, first)].LastModified
	p.Begun = h.versions[0].LastModified
	p.Taken = h.named.Taken
	p.Sealed = slices.Contains(h.proofs, recordProof(p.ID, o.body))
	return p, etag, nil
}

// original is the proven version of the record. Without a proof it is the first finished one, because no release
// changes that. It is empty if there is none.
func (h *pointHistory) original(ctx context.Context) (none minio.ObjectInfo, err error) {
	for _, v := range h.versions {
		p, _, err := h.read(ctx, v.VersionID)
		if err != nil {
			return none, err
		}
		finished := p.ID != "" && p.Damaged == "" && !p.Unfinished
		if p.Sealed || (finished && len(h.proofs) == 0) {
			return v, nil
		}
	}
	return none, nil
}
