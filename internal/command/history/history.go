// Package history reads the journals of an estate: who ran what, with which plan, and what came of it.
//
// Every key that may write to the bucket can write a journal, so no text in one is trusted.
package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/vault"
)

// Query chooses runs. The zero value is all of them.
type Query struct {
	Since time.Time // runs that went on at this time, or began later
	Until time.Time // runs that began before this time; zero for all
	Max   int       // only so many, the newest
	ID    string    // one run, by its ID or the beginning of it
}

// Read reads runs, the newest first. A journal that cannot be read is a run with Unread, and no error.
func Read(ctx context.Context, s *session.Session, q Query) ([]Run, error) {
	runs, _, err := Page(ctx, s, q)
	return runs, err
}

// Page is Read, and says how many older runs Max leaves out.
func Page(ctx context.Context, s *session.Session, q Query) (runs []Run, older int, err error) {
	bucket, err := s.Store()
	if err != nil {
		return nil, 0, err
	}
	all, err := bucket.ListJournals(ctx)
	if err != nil {
		return nil, 0, err
	}
	all = slices.DeleteFunc(all, func(j store.EncryptedJournal) bool {
		tooLate := !q.Until.IsZero() && !j.Began.Before(q.Until)
		return !strings.HasPrefix(j.ID, q.ID) || tooLate || (j.Began.Before(q.Since) && j.Written.Before(q.Since))
	})
	if q.ID != "" && len(all) != 1 {
		return nil, 0,
			outcome.Refuse(q.ID+" does not name one run of "+s.Estate.Name, fmt.Sprintf("%d IDs begin with it", len(all)),
				advice.Sayf("`%s` lists them", advice.Bastide("history", advice.Env)))
	}
	if q.Max > 0 {
		older = max(len(all)-q.Max, 0)
	}
	if all = all[older:]; len(all) == 0 {
		return []Run{}, older, nil
	}
	runs, err = open(ctx, s, bucket, all)
	return runs, older, err
}

// open decrypts journals.
func open(ctx context.Context, s *session.Session, bucket *store.Store, all []store.EncryptedJournal) ([]Run, error) {
	unseal, err := s.JournalDecrypter()
	if err != nil {
		return nil, err
	}
	// The lock comes first: a run that ends in between has its end in the journal by then.
	lock, lockErr := bucket.Current(ctx)
	bucket.ReadJournals(ctx, all)
	var runs []Run
	for _, j := range slices.Backward(all) {
		r := runOf(j, unseal)
		switch {
		case r.Result != Killed:
		case lockErr != nil:
			r.Result = Unknown
		case lock != nil && lock.ID == r.ID && !lock.Expired && !lock.Ended:
			r.Result = Running
		}
		runs = append(runs, r)
	}
	slices.SortStableFunc(runs, func(a, b Run) int { return b.Began.Compare(a.Began) })
	return runs, ctx.Err()
}

// otherKey says why a journal does not open, and what helps.
const otherKey = "your age key does not open it, so it was probably written before you became a recipient; " +
	"ask a recipient of that time, " +
	"or add your former key to the file in " + vault.IdentityVariable

// runOf decrypts and parses a journal. If that fails, the run says why in Unread.
func runOf(j store.EncryptedJournal, unseal vault.Decrypter) Run {
	unread := Run{ID: j.ID, Began: j.Began, Result: Unknown}
	if j.Err != nil {
		unread.Unread = j.Err.Error()
		return unread
	}
	lines, err := unseal(j.Encrypted)
	if vault.ForOthers(err) {
		unread.Unread = otherKey
		return unread
	}
	var r Run
	if err == nil {
		r, err = Parse(lines)
	}
	if err != nil {
		unread.Unread = err.Error()
		return unread
	}
	r.ID = j.ID
	return r
}

// LastStarted is when a run last started a step that matches. The journal of a killed run may lack its last
// half minute, so a step that such a run has planned counts from the time of its plan.
func LastStarted(runs []Run, match func(Run, Step) bool) (last time.Time, found bool) {
	for _, r := range runs {
		for _, step := range r.Steps {
			at := step.Started
			if r.Ended == nil {
				at = cmp.Or(at, step.Planned)
			}
			if at != nil && at.After(last) && match(r, step) {
				last, found = *at, true
			}
		}
	}
	return last, found
}
