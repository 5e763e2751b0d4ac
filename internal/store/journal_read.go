package store

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"golang.org/x/sync/errgroup"
)

// journalTime is the form of the time with which the name of a journal begins.
const journalTime = "20060102T150405Z"

// EncryptedJournal is the journal of one run as the bucket has it, or why it could not be read.
type EncryptedJournal struct {
	Name      string    // begins with the time of the run
	ID        string    // of the run's lock
	Began     time.Time // in whole seconds
	Written   time.Time // last, by the store's clock
	Encrypted []byte
	Err       error

	key string
}

// Journals reads the journals of the last runs, the newest last. There are none without a bucket.
func (s *Store) Journals(ctx context.Context, most int) ([]EncryptedJournal, error) {
	all, err := s.ListJournals(ctx)
	all = all[max(len(all)-most, 0):]
	s.ReadJournals(ctx, all)
	return all, err
}

// ListJournals lists all journals without their content, the newest last.
func (s *Store) ListJournals(ctx context.Context) ([]EncryptedJournal, error) {
	if there, err := s.Exists(ctx); err != nil || !there {
		return nil, err
	}
	all, err := s.list(ctx, minio.ListObjectsOptions{Prefix: journalPrefix, Recursive: true})
	if err != nil {
		return nil, s.objects.CannotTell("could not list the journals in the bucket "+s.Name, err)
	}
	var out []EncryptedJournal
	for _, info := range all {
		j := EncryptedJournal{Name: path.Base(info.Key), Written: info.LastModified, key: info.Key}
		at, id, _ := strings.Cut(strings.TrimSuffix(j.Name, ".jsonl.age"), "-")
		if j.Began, err = time.Parse(journalTime, at); err != nil || id == "" { // bastide did not write it
			j.Began, id = j.Written, j.Name
		}
		j.ID = id
		out = append(out, j)
	}
	slices.SortStableFunc(out, func(a, b EncryptedJournal) int {
		return cmp.Or(a.Began.Compare(b.Began), a.Written.Compare(b.Written))
	})
	return out, nil
}

// ReadJournals gives each journal of a listing its content, or its error.
func (s *Store) ReadJournals(ctx context.Context, journals []EncryptedJournal) {
	var reads errgroup.Group
	reads.SetLimit(8)
	for i := range journals {
		reads.Go(func() error {
			o, err := s.get(ctx, journals[i].key)
			journals[i].Encrypted, journals[i].Err = o.body, err
			return nil
		})
	}
	_ = reads.Wait() // each journal has its own error
}
