package store

import (
	"context"
	"slices"

	"github.com/minio/minio-go/v7"

	"bastide/internal/scaleway/api"
)

// keptVersions is how many earlier versions of a record stay, so that a person can bring a good one back.
const keptVersions = 20

// overwrite replaces a record, and deletes all but some of its earlier versions, because Scaleway allows only 1,000.
// The caller needs no lock.
func (s *Store) overwrite(ctx context.Context, key string, text []byte, keep int) error {
	written, err := s.put(ctx, key, text, "application/json")
	answered := err != nil && minio.ToErrorResponse(err).StatusCode != 0
	if answered && s.pruneVersions(ctx, key, "", keptVersions) { // an older release may have reached the limit
		written, err = s.put(ctx, key, text, "application/json")
	}
	if err != nil {
		return s.objects.Failed("could not write "+key+" to the bucket "+s.Name, err)
	}

	if written.version != "" {
		s.pruneVersions(ctx, key, written.version, keep)
	}
	return nil
}

// pruneVersions keeps a version, or the current one if that is empty, and some before it. Newer ones are another run's,
// and stay too. It reports whether it has made room; the next write repeats what fails.
func (s *Store) pruneVersions(ctx context.Context, key, version string, keep int) bool {
	all, err := s.versions(ctx, key)
	if err != nil {
		return false
	}

	at := slices.IndexFunc(all, func(v minio.ObjectInfo) bool {
		return v.VersionID == version || (version == "" && v.IsLatest)
	})
	if at < 0 || len(all) <= at+1+keep {
		return false
	}

	old := slices.DeleteFunc(all[at+1+keep:], func(v minio.ObjectInfo) bool { return v.IsLatest || v.VersionID == "" })
	return api.Together(ctx, len(old), func(ctx context.Context, i int) error {
		return s.erase(ctx, key, old[i].VersionID)
	}) == nil
}
