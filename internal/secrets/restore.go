package secrets

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"bastide/internal/estate/gitignore"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/secrets/ownership"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/vault"
)

// Restored describes a restored copy.
type Restored struct {
	Path, From, Digest string
	Aside              string // where the previous bundle is now; empty if there was none
}

// Where to take the copy from.
const (
	FromBoth    = "" // they must agree
	FromStore   = "store"
	FromReplica = "replica"
)

// Restore replaces the secrets bundle with its newest copy. With one source it does not need the
// other, nor its credentials.
func Restore(ctx context.Context, s *session.Session, from string, replace bool) (Restored, error) {
	path := s.Vault().Path
	stores, err := source(s, from)
	if err != nil {
		return Restored{}, err
	}
	lists := make([][]store.Copy, len(stores))
	for i, place := range stores {
		if lists[i], err = place.List(ctx); err != nil {
			return Restored{}, otherSource(s, err, from, i)
		}
	}
	at, newest, err := newestCopy(s, stores, lists)
	if err != nil {
		return Restored{}, err
	}
	sealed, err := stores[at].Fetch(ctx, newest)
	var damaged *store.DamagedError
	if errors.As(err, &damaged) {
		err = outcome.Refuse(path+" was not restored", err.Error(), "look at the other copies with an S3 client").Because(err)
	}
	if err != nil {
		return Restored{}, otherSource(s, err, from, at)
	}
	if err := ownership.MayReplaceSecrets(s); err != nil {
		return Restored{}, err
	}
	aside, err := s.Vault().Restore(sealed, replace)
	if err == nil {
		gitignore.Protect(s.Estate.Dir, s.Notice)
		err = restoreValues(ctx, s, stores[at])
	}
	return Restored{Path: path, From: stores[at].Title, Digest: vault.Digest(sealed), Aside: aside}, err
}

func source(s *session.Session, from string) ([]*store.Shelf, error) {
	named := s.Estate.Store.Replica != nil
	switch {
	case from == FromBoth:
		return allStores(s)
	case from == FromReplica && !named:
		return nil, outcome.Refuse(s.Vault().Path+" was not restored", "the file names no store.replica",
			"add it to the file, or take the copy in the estate's bucket with --from "+FromStore)
	case from == FromReplica:
		replica, err := s.Replica()
		return []*store.Shelf{replica}, err
	case from == FromStore:
		own, err := ownStore(s)
		return []*store.Shelf{own}, err
	}
	return nil, outcome.Refuse("nothing was restored", fmt.Sprintf("--from does not know %s", from),
		"write "+FromStore+" or "+FromReplica)
}

// otherSource adds to an error about one store that the copy in the other one can be used.
func otherSource(s *session.Session, err error, from string, failed int) error {
	var told *outcome.Error
	if from != FromBoth || s.Estate.Store.Replica == nil || !errors.As(err, &told) {
		return err
	}
	said := *told
	said.Do = said.Do.And(advice.Say("or take the other copy with --from " + []string{FromReplica, FromStore}[failed]))
	return &said
}

// newestCopy finds the newest copy. It refuses if the stores disagree.
func newestCopy(s *session.Session, stores []*store.Shelf, lists [][]store.Copy) (at int, c store.Copy, err error) {
	at = -1
	for i, copies := range lists {
		if len(copies) == 0 {
			continue
		}
		last := copies[len(copies)-1]
		if at >= 0 && last.Digest != c.Digest {
			return at, c, outcome.Refuse(s.Vault().Path+" was not restored",
				fmt.Sprintf("the newest copy in %s (digest %s...) differs from the one in %s (digest %s...)", stores[at].Title,
					c.Digest[:12], stores[i].Title, last.Digest[:12]),
				"choose one with --from "+FromStore+" or --from "+FromReplica)
		}
		if at < 0 {
			at, c = i, last
		}
	}
	if at < 0 {
		var titles []string
		for _, place := range stores {
			titles = append(titles, place.Title)
		}
		return at, c, outcome.Refuse(s.Vault().Path+" was not restored", "there is no copy in "+strings.Join(titles, " and "),
			"use your own backup")
	}
	return at, c, nil
}

// EnsureBundle brings the secrets bundle back from its copy if it is missing here.
func EnsureBundle(ctx context.Context, s *session.Session) error {
	if there, err := s.Vault().Exists(); there || err != nil {
		return err
	}
	r, err := Restore(ctx, s, FromBoth, false)
	if err == nil {
		s.Notice(r.Path + " was missing; it is the newest copy in " + r.From + " again")
	}
	return err
}

// EnsureFromReplica is EnsureBundle without the estate's bucket. It refuses a bundle that a newer one has replaced.
func EnsureFromReplica(ctx context.Context, s *session.Session) error {
	if there, err := s.Vault().Exists(); err != nil {
		return err
	} else if !there {
		_, err = Restore(ctx, s, FromReplica, false)
		return err
	}
	sealed, err := s.Vault().Sealed()
	if err != nil {
		return err
	}
	replica, err := s.Replica()
	if err != nil {
		return err
	}
	copies, err := replica.List(ctx)
	if standing, _ := store.Stand(copies, sealed); err == nil && standing == store.Behind {
		return outcome.Refuse(s.Vault().Path+" is older than its newest copy", replica.Title+" has a newer one",
			vault.Pull+"; if git lacks the newer one, move yours away, and run the command again")
	}
	return err
}

// Import takes the secrets of an existing cluster from a file of talosctl, or with "-" from in.
func Import(s *session.Session, name string, in io.Reader) (*vault.Bundle, error) {
	if name == "-" {
		return s.Vault().Import(vault.StandardInput, in, time.Now())
	}
	f, err := vault.OpenGiven(name)
	if err != nil {
		return nil, outcome.Refuse(name+" cannot be read", err.Error(), "name the file that talosctl gen secrets wrote")
	}
	defer func() { _ = f.Close() }()
	return s.Vault().Import(name, f, time.Now())
}
