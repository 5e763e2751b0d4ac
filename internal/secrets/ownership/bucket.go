package ownership

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/team"
	"bastide/internal/vault"
)

// bucketPatience keeps a bucket that is down from delaying a rescue.
const bucketPatience = 10 * time.Second

// traces are what earlier runs of up have left in the bucket about their secrets.
type traces struct {
	applied team.Secrets
	ageKeys []string     // digests
	copies  []store.Copy // of the encrypted bundle, the newest last
	newest  []byte       // the content of the last one, unless it is the environment's or cannot be read
}

// askBucket compares the environment's bundle with what the bucket knows. It decrypts the bundle only if the encrypted
// file is not the one that was applied last.
func askBucket(ctx context.Context, s *session.Session, bucket *store.Store, use Use) evidence {
	sealed, err := s.Vault().Sealed()
	if err != nil {
		return evidence{why: "there is no readable secrets bundle at " + s.Vault().Path}
	}

	t, unread := readTraces(ctx, s, bucket, vault.Digest(sealed))
	if t.isCurrent(vault.Digest(sealed)) {
		return evidence{answer: own, current: true}
	}

	var bundle *vault.Bundle
	if t.applied.Cluster != "" || t.newest != nil {
		bundle, _ = s.Bundle() // without the age key, weaker evidence decides
	}

	found := t.compare(sealed, bundle, use)
	found.bundle = bundle
	found.unread = unread
	return found
}

// askOtherBuckets asks the buckets with the estate's backups that the file does not name, until one has an answer.
func askOtherBuckets(ctx context.Context, s *session.Session, inv *scaleway.Inventory, found evidence) evidence {
	buckets, err := session.OtherBackupBuckets(ctx, s, inv)
	found.unread = cmp.Or(found.unread, err)

	for _, bucket := range buckets {
		other := askBucket(ctx, s, bucket, Deletes)
		if other.answer != unknown {
			return other
		}
		found.unread = cmp.Or(found.unread, other.unread)
	}
	return found
}

// readTraces stops as soon as it finds that the file with this digest is the current one. It returns what it has read,
// even with an error.
func readTraces(ctx context.Context, s *session.Session, bucket *store.Store, digest string) (t traces, err error) {
	ctx, cancel := context.WithTimeout(ctx, bucketPatience)
	defer cancel()

	memory := team.Memory{Estate: s.Estate, Bucket: func() (*store.Store, error) { return bucket, nil }}
	var unread error
	t.applied, t.ageKeys, unread = memory.Owner(ctx)
	if t.isCurrent(digest) {
		return t, nil
	}

	shelf := bucket.Copies()
	t.copies, err = shelf.List(ctx)

	// The replica outlives the bucket, and destroy can delete its backups too.
	if err == nil && len(t.copies) == 0 && s.Estate.Store.Replica != nil {
		shelf, t.copies = copiesInReplica(ctx, s)
	}
	if err != nil || len(t.copies) == 0 || t.isCurrent(digest) {
		return t, cmp.Or(err, unread)
	}

	t.newest, err = shelf.Fetch(ctx, t.copies[len(t.copies)-1])
	if _, damaged := errors.AsType[*store.DamagedError](err); damaged { // it is no evidence, however often it is read
		err = nil
	}
	return t, cmp.Or(err, unread)
}

// copiesInReplica returns nothing if the replica cannot be read. Then the command cannot change it either.
func copiesInReplica(ctx context.Context, s *session.Session) (*store.Shelf, []store.Copy) {
	shelf, err := s.Replica()
	if err != nil {
		return nil, nil
	}

	copies, err := shelf.List(ctx)
	if err != nil {
		return nil, nil
	}
	return shelf, copies
}

// isCurrent reports whether the encrypted file with this digest was applied or copied last.
func (t traces) isCurrent(digest string) bool {
	applied := t.applied.Files
	return (len(applied) > 0 && applied[len(applied)-1] == digest) ||
		(len(t.copies) > 0 && t.copies[len(t.copies)-1].Digest == digest)
}

// compare judges a file that is not the current one. It may be older, or encrypted again.
// bundle is its content, or nil.
func (t traces) compare(sealed []byte, bundle *vault.Bundle, use Use) evidence {
	if bundle != nil {
		ofCopy := bundle.ClusterOf(t.newest)
		if t.applied.Cluster == bundle.Cluster() || ofCopy == bundle.Cluster() {
			return evidence{answer: own}
		}
		if t.applied.Cluster != "" || ofCopy != "" {
			return evidence{answer: foreign, opensCopy: ofCopy != "",
				why: "the estate's bucket records another cluster than the one that this bundle was created for"}
		}
	}

	digest := vault.Digest(sealed)
	if slices.Contains(t.applied.Files, digest) {
		return evidence{answer: own}
	}

	ours := vault.AdminsOf(sealed)
	theirs := vault.AdminsOf(t.newest)
	if len(theirs) == 0 {
		theirs = t.ageKeys
	}
	sharesKey := slices.ContainsFunc(ours, func(key string) bool { return slices.Contains(theirs, key) })
	if len(ours) > 0 && len(theirs) > 0 && !sharesKey {
		return evidence{answer: foreign, why: "this bundle and the estate's are encrypted to different age keys"}
	}

	// The copies outlast a cluster, so an older one counts only if no better record exists.
	isCopy := slices.ContainsFunc(t.copies, func(c store.Copy) bool { return c.Digest == digest })
	if isCopy && t.applied.Cluster == "" {
		return evidence{answer: own}
	}

	// The bundle may only have been encrypted again. A deletion can wait for the flag, but a repair must not be refused.
	if vault.IsEncrypted(t.newest) && use == Deletes {
		return evidence{answer: foreign, unsure: true,
			why: "this file has not been applied to the estate, and your age key does not open both it and the estate's copy"}
	}
	return evidence{why: "neither its bucket nor a node confirms this secrets bundle"}
}
