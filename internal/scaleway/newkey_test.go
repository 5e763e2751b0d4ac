package scaleway

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

// Scaleway refuses a new key everything for up to two minutes. A key that was let
// in before lacks a right.
func TestANewKeyIsToldToWait(t *testing.T) {
	for _, letIn := range []bool{false, true} {
		var refused atomic.Bool
		refused.Store(!letIn)
		c, _ := testCloud(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			at := reply{status: 200, body: `{"placement_groups":[]}`}
			if refused.Load() {
				at = reply{status: 403, body: `{"type":"permissions_denied","message":"m","details":[{"resource":"instance","action":"read"}]}`}
			}
			(&script{replies: []reply{at}}).ServeHTTP(w, r)
		}))
		if letIn {
			if _, err := c.resources().ListPlacementGroups(t.Context(), nil); err != nil {
				t.Fatal(err)
			}
			refused.Store(true)
		}
		_, err := c.resources().ListPlacementGroups(t.Context(), nil)
		if err == nil || strings.Contains(err.Error(), "a new key may need") == letIn {
			t.Errorf("let in before: %v: %v", letIn, err)
		}
	}
}
