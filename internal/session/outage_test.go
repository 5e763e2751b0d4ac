package session_test

import (
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/session"
)

func TestASilentZoneIsSkippedOnlyWhereThatIsSafe(t *testing.T) {
	status := session.Request{Created: true, Checks: true}
	addresses := session.Request{Purpose: session.ForAddresses}
	withFile(t, func(w world) {
		for _, c := range []struct {
			zones   string
			request session.Request
			failure string
		}{
			{"fr-par-1", addresses, "a rebuild needs store.replica"},
			{"fr-par-.", status, "the region fr-par does not answer"},
			{"fr-par-2", addresses, ""},
			{"fr-par-2", status, "lostZones: [fr-par-2]"},
			{"fr-par-3", status, ""},
			{"fr-par-3", session.Request{Created: true}, "the zone fr-par-3 does not answer"},
		} {
			w.Faults(`{path: "~/zones/` + c.zones + `/", status: 503}`)
			_, err := w.Open().Resources(w.Context(), c.request)
			if c.failure != "" {
				w.WantError(err, outcome.Unknown, c.failure)
				continue
			}

			w.Must(err)
			w.Want(c.zones+" does not answer, so what it has is left out", w.User.Heard())
		}
	}, "pools: [{name: web, count: 1, type: PLAY2-MICRO, zones: [fr-par-2]}]")
}
