package store

import (
	"context"
	"slices"

	"github.com/minio/minio-go/v7"

	"bastide/internal/scaleway/objects"
)

// Version names one version of an object.
type Version struct{ Bucket, Key, ID string }

// HiddenOriginals finds the objects of a point that were overwritten or deleted, and that the bucket still has as
// bastide wrote them.
func (s *Store) HiddenOriginals(ctx context.Context, p Point) (hidden []Version, err error) {
	record, err := s.originalRecord(ctx, p)
	var etcd []minio.ObjectInfo
	if err == nil {
		etcd, err = s.originalEtcd(ctx, p)
	}
	if objects.Is(err, "NoSuchBucket") { // its versions are gone with it
		return nil, nil
	}
	if err != nil {
		return nil, s.objects.CannotTell("could not read the earlier versions of the restore point "+p.ID, err)
	}
	for _, v := range append(etcd, record) {
		if v.Key != "" && !v.IsLatest {
			hidden = append(hidden, Version{s.Name, v.Key, v.VersionID})
		}
	}
	return hidden, nil
}

func (s *Store) originalRecord(ctx context.Context, p Point) (none minio.ObjectInfo, err error) {
	if p.Damaged == "" {
		return none, nil
	}
	all, err := s.pointHistories(ctx, p.ID)
	if err != nil || len(all) == 0 {
		return none, err
	}
	return all[0].original(ctx)
}

// originalEtcd is the first version of a point's snapshot of etcd, and that of its proof unless the snapshot is good.
func (s *Store) originalEtcd(ctx context.Context, p Point) (found []minio.ObjectInfo, err error) {
	snap := s.snapshotAt(p.Taken, TakenForPoint)
	first, err := s.firstVersion(ctx, snap.Key, p.EtcdETag)
	if err != nil || first.Key == "" {
		return nil, err
	}
	found = append(found, first)
	snap.ETag = unquoted(first.ETag)
	if err := s.readProof(ctx, &snap); err != nil || snap.Good() {
		return found, err
	}
	proof, err := s.firstVersion(ctx, proofOf(snap.Key), "")
	return append(found, proof), err
}

// firstVersion is the oldest one, with an ETag if that is given; empty if there is none.
func (s *Store) firstVersion(ctx context.Context, key, etag string) (none minio.ObjectInfo, err error) {
	all, err := s.versions(ctx, key)
	for _, v := range slices.Backward(all) {
		if !v.IsDeleteMarker && (etag == "" || unquoted(v.ETag) == etag) {
			return v, nil
		}
	}
	return none, err
}
