package edge

import (
	"testing"

	"bastide/internal/alert"
)

// The eighth release wrote the record for the Gateway of the sixth.
func TestStoredPointedHostsAreRemembered(t *testing.T) {
	record, err := readServed(t.Context(), alert.Folder("../../test/compat/testdata/format8/bucket/alerts"))
	if err != nil {
		t.Fatal(err)
	}

	if got := record.current(storedRouting(t)); !got.Pointed["app.example.org"] {
		t.Errorf("the record is %+v, want that the DNS of app.example.org has led to the edge", got)
	}
}
