// Package secrets keeps copies of the secrets bundle, checks them, and restores it from them.
//
// up copies the bundle only if the file has backup or store.replica: to put the cluster's identity into
// a cloud is the user's decision. A copy is never overwritten, so a mistake loses neither version. If a
// copy cannot be written, up stops before it creates anything, because a warning would be forgotten. The
// replica has another key, so that a stolen one cannot delete both copies.
package secrets

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/vault"
)

// Copies compares the environment's encrypted bundle with its copies in the estate's bucket and in
// the replica. Copies are not steps of the graph: every step that needs the bundle would depend on
// them, and a plan would fail if a store is down that it does not change.
type Copies struct {
	session *session.Session
	states  []copyState
}

// copyState says whether one store has a current copy of one file.
type copyState struct {
	*store.Shelf
	standing  store.Standing
	number    int    // of the current copy, or of the next one
	what      string // the file, for messages
	encrypted []byte
}

// Lacking says which file has to be copied to which store.
func (c *Copies) Lacking() []string {
	var out []string
	if c != nil {
		for _, s := range c.states {
			if s.standing == store.Lacking {
				out = append(out, s.what+" to "+s.Title)
			}
		}
	}
	return out
}

// errBehind is the cause of the refusal of an old secrets bundle.
var errBehind = errors.New("a colleague or a job has replaced it")

// ListCopies lists the copies, with one call for each store. It returns nil if the file asks for
// none. It refuses if the bundle is older than the newest copy: up would go back to a
// bundle that a colleague has replaced.
func ListCopies(ctx context.Context, s *session.Session) (*Copies, error) {
	if !s.Estate.KeepsCopies() {
		return nil, nil
	}
	stores, err := allStores(s)
	if err != nil {
		return nil, err
	}
	return copiesIn(ctx, s, stores)
}

// RefuseBehind is the refusal of ListCopies for a plan. It leaves out the replica, which has its own key, and passes
// over other errors, because the API key for plans needs no access to the copies.
func RefuseBehind(ctx context.Context, s *session.Session) error {
	own, err := ownStore(s)
	if err != nil || !s.Estate.KeepsCopies() {
		return nil
	}
	if _, err := copiesIn(ctx, s, []*store.Shelf{own}); errors.Is(err, errBehind) {
		return err
	}
	return nil
}

func copiesIn(ctx context.Context, s *session.Session, stores []*store.Shelf) (*Copies, error) {
	sealed, err := s.Vault().Sealed()
	if err != nil {
		return nil, err
	}
	lists, err := list(ctx, s, stores)
	if err != nil {
		return nil, err
	}
	c := &Copies{session: s}
	for i, place := range stores {
		standing, number := store.Stand(lists[i], sealed)
		if standing == store.Behind {
			return nil, outcome.Refuse(fmt.Sprintf("%s is older than its newest copy", s.Vault().Path),
				fmt.Sprintf("%s also has a newer one, number %d (digest %s...)", place.Title, number,
					lists[i][len(lists[i])-1].Digest[:12]),
				advice.Sayf(vault.Pull+"; if git lacks the newer one, get it with `%s`; or, if yours is right, run `%s`",
					advice.Bastide("secrets", "restore", advice.Env, "--replace"), advice.Bastide("secrets", "rekey", advice.Env))).
				Because(errBehind)
		}
		c.states = append(c.states, copyState{place, standing, number, "secrets.age", sealed})
	}
	values, err := listValues(ctx, s, stores)
	c.states = append(c.states, values...)
	return c, err
}

// CheckReplica refuses a replica that makes no sense, such as the estate's own store. It makes no
// call, so it can run first.
func CheckReplica(s *session.Session) error {
	if s.Estate.Store.Replica == nil {
		return nil
	}
	_, err := allStores(s)
	return err
}

// Keep writes the bundle to the stores that lack it. The caller holds the lock and has listed
// the copies under it, because another run may have written one before.
func (c *Copies) Keep(ctx context.Context) error {
	if c == nil {
		return nil
	}
	for _, place := range c.states {
		if place.standing != store.Lacking {
			continue
		}
		// The client of the estate's bucket does not check the lock, because the lock is in that bucket.
		if err := c.session.BeforeChange(ctx); err != nil {
			return err
		}
		if err := place.Keep(ctx, place.number, place.encrypted); err != nil {
			return err
		}
		c.session.Detail(fmt.Sprintf("copied %s to %s (version %d)", place.what, place.Title, place.number))
	}
	return nil
}

// allStores are the stores for copies: the estate's bucket, then the replica.
func allStores(s *session.Session) ([]*store.Shelf, error) {
	own, err := ownStore(s)
	if err != nil {
		return nil, err
	}
	if s.Estate.Store.Replica == nil {
		return []*store.Shelf{own}, nil
	}
	replica, err := s.Replica()
	return []*store.Shelf{own, replica}, err
}

func ownStore(s *session.Session) (*store.Shelf, error) {
	kept, err := s.Store()
	if err != nil {
		return nil, err
	}
	return kept.Copies(), nil
}

// list reads all stores at once. If the estate's own bucket cannot be read because it belongs to
// another account, it reports that instead.
func list(ctx context.Context, s *session.Session, stores []*store.Shelf) ([][]store.Copy, error) {
	lists := make([][]store.Copy, len(stores))
	errs := make([]error, len(stores))
	var all sync.WaitGroup
	for i, place := range stores {
		all.Go(func() { lists[i], errs[i] = place.List(ctx) })
	}
	all.Wait()
	if errs[0] != nil {
		kept, _ := s.Store() // it has been opened before
		if _, err := kept.Exists(ctx); err != nil {
			return nil, err
		}
	}
	return lists, cmp.Or(errs...)
}

// CheckCopies checks for doctor that the newest copy in each store is this bundle, byte for byte.
func CheckCopies(ctx context.Context, s *session.Session) scaleway.Check {
	check := scaleway.Check{Name: problem.BundleCopies.String()}
	found := func(what, why string, fix advice.Advice) {
		check.Findings = append(check.Findings,
			problem.Problem{Cause: problem.BundleCopies, Subject: what, What: what, Why: why, Advice: fix})
	}
	path := s.Vault().Path
	there, err := s.Vault().Exists()
	if err == nil && !there {
		found(path, "is missing", advice.Sayf("restore it with `%s`, or create it with `%s` for a new cluster",
			advice.Bastide("secrets", "restore", advice.Env), advice.Bastide("secrets", "new", advice.Env)))
		return check
	}
	sealed, err := s.Vault().Sealed()
	if err != nil {
		check.Unread = err.Error()
		return check
	}
	stores := []func(*session.Session) (*store.Shelf, error){ownStore}
	if s.Estate.Store.Replica != nil {
		stores = append(stores, (*session.Session).Replica)
	}
	var unread []string
	for _, open := range stores {
		if err := checkStore(ctx, s, open, sealed, path, found); err != nil {
			unread = append(unread, err.Error())
		}
	}
	check.Unread = strings.Join(unread, "; ")
	return check
}

// checkStore checks the copies in one store.
func checkStore(ctx context.Context, s *session.Session, open func(*session.Session) (*store.Shelf, error),
	sealed []byte, path string,
	found func(what, why string, fix advice.Advice)) error {
	place, err := open(s)
	if err != nil {
		return err
	}
	copies, err := place.List(ctx)
	if err != nil {
		return err
	}
	switch standing, number := store.Stand(copies, sealed); standing {
	case store.Lacking:
		found(place.Title, "has no current copy of "+path, advice.Sayf("run `%s`, which creates one", advice.Up()))
		return nil
	case store.Behind:
		found(path, fmt.Sprintf("is older than the copy number %d in %s", number, place.Title),
			advice.Sayf(vault.Pull+"; if git lacks the newer one, get it with `%s`",
				advice.Bastide("secrets", "restore", advice.Env, "--replace")))
		return nil
	}
	_, err = place.Fetch(ctx, copies[len(copies)-1])
	if _, ok := errors.AsType[*store.DamagedError](err); ok {
		found(place.Title, err.Error(),
			advice.Sayf("delete that object with an S3 client, then run `%s`, which creates it again", advice.Up()))
		return nil
	}
	return err
}
