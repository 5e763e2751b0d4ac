package ownership

import (
	"context"
	"slices"
	"time"

	"bastide/internal/outcome"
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
func askBucket(ctx context.Context, s *session.Session, use Use) evidence {
	sealed, err := s.Vault().Sealed()
	if err != nil {
		return evidence{why: "there is no readable secrets bundle at " + s.Vault().Path}
	}

	t, unread := readTraces(ctx, s, vault.Digest(sealed))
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

// readTraces stops as soon as it finds that the file with this digest is the current one. It returns what it has read,
// even with an error.
func readTraces(ctx context.Context, s *session.Session, digest string) (t traces, err error) {
	ctx, cancel := context.WithTimeout(ctx, bucketPatience)
	defer cancel()

	t.applied, t.ageKeys = s.Memory.Owner(ctx)
	if t.isCurrent(digest) {
		return t, nil
	}

	bucket, err := s.Store()
	if err != nil {
		return t, err
	}
	shelf := bucket.Copies()
	t.copies, err = shelf.List(ctx)

	// The replica outlives the bucket, and destroy can delete its backups too.
	if err == nil && len(t.copies) == 0 && s.Estate.Store.Replica != nil {
		shelf, t.copies = copiesInReplica(ctx, s)
	}
	if err != nil || len(t.copies) == 0 || t.isCurrent(digest) {
		return t, err
	}

	t.newest, _ = shelf.Fetch(ctx, t.copies[len(t.copies)-1]) // without it, the digests decide
	return t, nil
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
	return t.applied.File == digest || (len(t.copies) > 0 && t.copies[len(t.copies)-1].Digest == digest)
}

// compare judges a file that is not the current one. It may be older, or encrypted again. bundle is its content, or nil.
func (t traces) compare(sealed []byte, bundle *vault.Bundle, use Use) evidence {
	if bundle != nil {
		clusters := []string{t.applied.Cluster, bundle.ClusterOf(t.newest)}
		if slices.Contains(clusters, bundle.Cluster()) {
			return evidence{answer: own}
		}
		if clusters[0] != "" || clusters[1] != "" {
			return evidence{answer: foreign, why: "according to its bucket, it " + outcome.OfAnotherCluster}
		}
	}

	digest := vault.Digest(sealed)
	if slices.ContainsFunc(t.copies, func(c store.Copy) bool { return c.Digest == digest }) {
		return evidence{answer: own}
	}

	ours := vault.AdminsOf(sealed)
	theirs := append(vault.AdminsOf(t.newest), t.ageKeys...)
	sharesKey := slices.ContainsFunc(ours, func(key string) bool { return slices.Contains(theirs, key) })
	if len(ours) > 0 && len(theirs) > 0 && !sharesKey {
		return evidence{answer: foreign, why: "none of the age keys that open this bundle has ever been one of the estate's"}
	}

	// The bundle may only have been encrypted again. A deletion can wait for the flag, but a repair must not be refused.
	if len(t.copies) > 0 && use == Deletes {
		return evidence{answer: foreign, why: "the estate has copies of its secrets bundle, and this file is none of them"}
	}
	return evidence{why: "neither its bucket nor a node confirms this secrets bundle"}
}
