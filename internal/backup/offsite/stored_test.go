package offsite

import (
	"slices"
	"testing"

	"bastide/internal/store"
)

func TestStoredNamesACopyUntilItIsRemoved(t *testing.T) {
	w := newWorld(t)
	p := w.point("data")
	w.copy()
	copies := store.PointCopies{Store: w.replica}

	before, err := copies.Stored(t.Context())
	w.must(err)
	w.must(copies.Remove(t.Context(), p.ID))
	after, err := copies.Stored(t.Context())
	w.must(err)

	if !slices.Equal(before, []string{p.ID}) || len(after) > 0 {
		t.Errorf("got %v, and %v after the removal", before, after)
	}
}
