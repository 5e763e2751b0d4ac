package scaleway_test

import (
	"net/http"
	"testing"

	"bastide/internal/sim/fault"
)

// A key need not be allowed to read IAM. Any other failure leaves open whether it expires.
func TestAFailedCallIsNoKeyThatLasts(t *testing.T) {
	t.Parallel()
	for status, fails := range map[int]bool{http.StatusForbidden: false, http.StatusInternalServerError: true} {
		w := newWorld(t, privateEstate(0))
		w.budget = w.backoff
		if err := w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{{Path: "/iam/**", Status: status}}}); err != nil {
			t.Fatal(err)
		}
		if _, at, err := w.cloud().Identity().OwnKey(t.Context()); !at.Expires.IsZero() || (err != nil) != fails {
			t.Errorf("with the status %d, the key expires at %v: %v", status, at, err)
		}
	}
}
