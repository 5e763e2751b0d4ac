package session

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
	"bastide/internal/store"
)

// Copies compares the environment's encrypted bundle with its copies in the estate's bucket and in
// the replica. Copies are not steps of the graph: every step that needs the bundle would depend on
// them, and a plan would fail if a store is down that it does not change.
type Copies struct {
	sealed []byte
	shelf  []shelved
}

// shelved is one store and the state of its copies.
type shelved struct {
	*store.Shelf
	standing store.Standing
	number   int // of the current copy, or of the next one
}

// Lacking names the stores that have no copy of the current bundle.
func (c *Copies) Lacking() []string {
	var out []string
	if c != nil {
		for _, s := range c.shelf {
			if s.standing == store.Lacking {
				out = append(out, s.Title)
			}
		}
	}
	return out
}

// Copies lists the copies, with one call for each store. It returns nil if the file asks for
// none. It refuses if the bundle is older than the newest copy: up would go back to a
// bundle that a colleague has replaced.
func (s *Session) Copies(ctx context.Context) (*Copies, error) {
	if !s.Estate.KeepsCopies() {
		return nil, nil
	}
	sealed, err := s.Vault().Sealed()
	if err != nil {
		return nil, err
	}
	shelves, err := s.shelves()
	if err != nil {
		return nil, err
	}
	lists, err := s.list(ctx, shelves)
	if err != nil {
		return nil, err
	}
	c := &Copies{sealed: sealed}
	for i, shelf := range shelves {
		standing, number := store.Stand(lists[i], sealed)
		if standing == store.Behind {
			return nil, outcome.Refuse(fmt.Sprintf("%s is older than its newest copy", s.Vault().Path),
				fmt.Sprintf("%s also has a newer one, number %d (digest %s...)", shelf.Title, number,
					lists[i][len(lists[i])-1].Digest[:12]),
				fmt.Sprintf("get the newer one with bastide secrets restore %s --replace; or, if yours is right, run bastide secrets rekey %[1]s",
					s.config.Path))
		}
		c.shelf = append(c.shelf, shelved{shelf, standing, number})
	}
	return c, nil
}

// CheckReplica refuses a replica that makes no sense, such as the estate's own store. It makes no
// call, so it can run first.
func (s *Session) CheckReplica() error {
	if s.Estate.Store.Replica == nil {
		return nil
	}
	_, err := s.shelves()
	return err
}

// KeepCopies writes the bundle to the stores that lack it. The caller holds the lock and has listed
// the copies under it, because another run may have written one before.
func (s *Session) KeepCopies(ctx context.Context, c *Copies) error {
	if c == nil {
		return nil
	}
	for _, shelf := range c.shelf {
		if shelf.standing != store.Lacking {
			continue
		}
		// The client of the estate's bucket does not check the lock, because the lock is in that bucket.
		if err := s.beforeChange(ctx); err != nil {
			return err
		}
		if err := shelf.Keep(ctx, shelf.number, c.sealed); err != nil {
			return err
		}
		s.config.Notice(fmt.Sprintf("copied the secrets bundle to %s, as number %d", shelf.Title, shelf.number))
	}
	return nil
}

// shelves are the stores for copies: the estate's bucket, then the replica.
func (s *Session) shelves() ([]*store.Shelf, error) {
	own, err := s.ownShelf()
	if err != nil {
		return nil, err
	}
	if s.Estate.Store.Replica == nil {
		return []*store.Shelf{own}, nil
	}
	replica, err := s.replica()
	return []*store.Shelf{own, replica}, err
}

func (s *Session) ownShelf() (*store.Shelf, error) {
	kept, err := s.Store()
	if err != nil {
		return nil, err
	}
	return kept.Copies(), nil
}

// replica is the store outside the estate's region. It makes no call.
func (s *Session) replica() (*store.Shelf, error) {
	o := s.reach()
	o.Decorators = append(o.Decorators, api.Guard(s.beforeChange))
	objects, err := objects.NewReplica(o)
	if err != nil {
		return nil, err
	}
	return store.Replica(objects, s.Estate.Store.Replica.Bucket, s.Estate.BucketName(), s.replicaAddress()), nil
}

func (s *Session) replicaAddress() string {
	return objects.ReplicaAddress(s.Estate, s.config.LookupEnv)
}

// list reads all stores at once. If the estate's own bucket cannot be read because it belongs to
// another account, it reports that instead.
func (s *Session) list(ctx context.Context, shelves []*store.Shelf) ([][]store.Copy, error) {
	lists, errs := make([][]store.Copy, len(shelves)), make([]error, len(shelves))
	var all sync.WaitGroup
	for i, shelf := range shelves {
		all.Go(func() { lists[i], errs[i] = shelf.List(ctx) })
	}
	all.Wait()
	if errs[0] != nil {
		if _, err := s.kept.Exists(ctx); err != nil {
			return nil, err
		}
	}
	return lists, cmp.Or(errs...)
}
