//go:build cluster || soak

package scaleway_test

import (
	"context"
	"slices"
	"testing"
)

// A rotation that dies at any of its calls, before or after the call takes
// effect, leaves a password that works in at least one enabled version or a plan
// that says so, and the next run ends it without asking: one new version, and
// both halves the same.
func TestRotationKilledAtEveryCall(t *testing.T) {
	t.Parallel()
	for _, after := range []bool{false, true} {
		kills := 0
		for n := int64(1); ; n++ {
			w := newPostgresWorld(t, postgresEstate())
			w.mustUp()
			w.rotate("app", 2)
			w.mustUp()
			w.rotate("app", 3)
			ctx, cancel := context.WithCancel(t.Context())
			kill, dead := killAt(n, after, cancel)
			err := w.up(ctx, w.cloud(kill))
			cancel()
			if !dead.Load() {
				if err != nil {
					t.Fatal(err)
				}
				break
			}
			kills++
			w.served.drain()
			before := len(w.engine.all)
			done := len(w.action("postgres-user/app").Changes) == 0
			if done && w.versions("app")[1] != "enabled" && !w.same("app") {
				t.Errorf("killed at %d (after: %v): the plan is empty and the halves differ", n, after)
			}
			t.Logf("killed at %d (after: %v): plan %v, versions %v, %d passwords sent", n, after, w.action("postgres-user/app").Changes,
				w.versions("app"), before)
			w.mustUp()
			w.wantConverged()
			w.wantHalvesEqual()
			// What dies while it deletes the oldest is done; the next rotation deletes it.
			if got := w.versions("app"); !slices.Equal(got, []string{"scheduled_for_deletion", "disabled", "enabled"}) &&
				(!done || !slices.Equal(got, []string{"disabled", "disabled", "enabled"})) {
				t.Errorf("killed at %d (after: %v): the secret has %v", n, after, got)
			}
			if t.Failed() {
				t.FailNow()
			}
			w.close()
		}
		t.Logf("killed %d times (after: %v)", kills, after)
		if kills < 4 {
			t.Errorf("only %d calls were killed", kills)
		}
	}
}
