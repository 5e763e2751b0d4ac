package scaleway_test

import "testing"

// A rehearsal that began without the section dns has a region in which no domain was prepared.
func TestAZoneThatTheListLacksIsAskedForByName(t *testing.T) {
	t.Parallel()
	w := newWorld(t, withServices(oneNode()))
	w.mustUp()
	w.wantConverged()
}
