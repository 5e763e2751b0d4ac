package secrets

import (
	"context"

	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/vault"
)

// listValues compares the file of values with its copies. An older file is no mistake, as an older bundle is:
// a change may have been reverted. It becomes the newest copy.
func listValues(ctx context.Context, s *session.Session, stores []*store.Shelf) ([]copyState, error) {
	sealed, err := s.Vault().Values().Encrypted()
	if sealed == nil {
		return nil, err
	}
	var beside []*store.Shelf
	for _, place := range stores {
		beside = append(beside, place.Values())
	}
	lists, err := list(ctx, s, beside)
	if err != nil {
		return nil, err
	}
	var out []copyState
	for i, place := range beside {
		standing, number := store.Stand(lists[i], sealed)
		if standing == store.Behind {
			standing, number = store.Lacking, number+1
		}
		out = append(out, copyState{place, standing, number, vault.ValuesName, sealed})
	}
	return out, nil
}

// restoreValues brings the file of values back if it is missing here and has a copy.
func restoreValues(ctx context.Context, s *session.Session, place *store.Shelf) error {
	file := s.Vault().Values()
	if have, err := file.Encrypted(); have != nil || err != nil {
		return err
	}
	copies, err := place.Values().List(ctx)
	if err != nil || len(copies) == 0 {
		return err
	}
	sealed, err := place.Fetch(ctx, copies[len(copies)-1])
	if err == nil {
		err = file.Restore(sealed)
	}
	if err == nil {
		s.Notice(file.Path() + " was missing; it is the newest copy in " + place.Title + " again")
	}
	return err
}
