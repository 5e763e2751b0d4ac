package store

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
)

// SealedJournal is the journal of one run as the bucket has it, or why it could not be read.
type SealedJournal struct {
	Name   string // begins with the time of the run
	Sealed []byte
	Err    error
}

// Journals reads the journals of the last runs, the newest last. There are none without a bucket.
func (s *Store) Journals(ctx context.Context, most int) ([]SealedJournal, error) {
	if there, err := s.Exists(ctx); err != nil || !there {
		return nil, err
	}
	all, err := s.list(ctx, minio.ListObjectsOptions{Prefix: journalPrefix, Recursive: true})
	if err != nil {
		return nil, s.objects.CannotTell("could not list the journals in the bucket "+s.Name, err)
	}
	slices.SortFunc(all, func(a, b minio.ObjectInfo) int { return strings.Compare(a.Key, b.Key) })
	var out []SealedJournal
	for _, info := range all[max(len(all)-most, 0):] {
		o, err := s.get(ctx, info.Key)
		out = append(out, SealedJournal{path.Base(info.Key), o.body, err})
	}
	return out, nil
}
