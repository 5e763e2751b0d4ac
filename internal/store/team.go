package store

import (
	"context"

	"bastide/internal/scaleway/objects"
)

// TeamKey is the object in which an estate remembers its people's keys, and the files that were applied. Readers
// need it, and it has only names, numbers and digests, so it is not encrypted.
const TeamKey = "team.json"

// TeamRecord reads that object. It is nil if there is none.
func (s *Store) TeamRecord(ctx context.Context) ([]byte, error) {
	o, _, err := s.read(ctx, TeamKey)
	if objects.Is(err, "NoSuchKey", "NoSuchBucket") {
		return nil, nil
	}
	return o.body, err
}

// KeepTeamRecord writes it. The caller holds the lock.
func (s *Store) KeepTeamRecord(ctx context.Context, text []byte) error {
	return s.overwrite(ctx, TeamKey, text, keptVersions)
}
