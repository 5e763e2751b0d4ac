// Package store is the estate's own bucket in object storage: it holds the lock
// that keeps two runs apart, the journals of runs, images, copies of the secrets
// bundle where the file names a replica for them, and later backups.
// Nothing in it is needed to know what is live; an estate whose bucket is lost
// is raised, looked at and taken down as before.
//
// What everybody who can read the bucket may know is in the clear: the lock, with
// who runs what where since when, so that it can be read by anybody who has to
// decide whether it may go; and the proof that the store enforces conditions,
// which says nothing; the names of open alerts; and the records of restore points, with the names of claims.
// The files of volumes under staging/ are in the clear too, while a run copies them.
// Everything else is encrypted to the file's recipients.
package store

import (
	"cmp"
	"context"
	"strings"
	"time"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/objects"
)

// Where things are in the bucket.
const (
	lockKey       = "lock.json"
	copyLockKey   = "copy-lock.json"
	proofKey      = "conditions.json"
	journalPrefix = "journal/"
	copiesPrefix  = "secrets/"
)

// The mark that a bucket of the estate carries, as a tag.
var markKey = strings.TrimSuffix(blueprint.TagEstate, "=")

// Options says which bucket, of which estate.
type Options struct {
	Objects *objects.Storage
	Bucket  string
	Estate  string // its name
	// Seal encrypts to the file's recipients.
	Seal func(plain []byte) ([]byte, error)
	// Notice tells a person what is worth knowing and no error.
	Notice func(string)
	// Created writes the first records into a bucket that this run has created. It may be nil.
	Created func(context.Context, *Store) error
	// Terms of the lock; zero fields take their defaults.
	Terms Terms
	// Prefix is what the names of snapshots begin with, in the replica, which several estates can share.
	// bastide did not make that bucket, so it has no tags.
	Prefix string
	// Settle is how long a listing may lag behind a change; default 2 s.
	Settle time.Duration
}

// Terms are the times of a lock.
type Terms struct {
	// Life is how long a lock is good for without being renewed; default 2
	// minutes. It is also how long a run that died elsewhere is in the way.
	Life time.Duration
	// Renew is how often it is renewed; default a quarter of Life.
	Renew time.Duration
}

// Store is an estate's bucket. It is safe for concurrent use.
type Store struct {
	*Bucket
	o       Options
	lockKey string
}

// New makes no call.
func New(o Options) *Store {
	o.Terms.Life = cmp.Or(o.Terms.Life, 2*time.Minute)
	o.Terms.Renew = cmp.Or(o.Terms.Renew, o.Terms.Life/4)
	o.Settle = cmp.Or(o.Settle, 2*time.Second)
	if o.Notice == nil {
		o.Notice = func(string) {}
	}
	return &Store{Bucket: NewBucket(o.Objects, o.Bucket), o: o, lockKey: lockKey}
}
