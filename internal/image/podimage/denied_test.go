package podimage

import (
	"strings"
	"testing"

	"bastide/internal/outcome"
	sim "bastide/internal/sim/api"
)

// wantDenied checks that an error names the refusal and the missing permission set, and prints no Go value.
func wantDenied(t *testing.T, err error, code outcome.Code, permissionSet string) {
	t.Helper()
	wantError(t, err, code, "the registry answered 401 Unauthorized")
	wantError(t, err, code, permissionSet)

	if !Declined(err) || strings.Contains(err.Error(), "map[") {
		t.Errorf("declined is %v, and the message is: %v", Declined(err), err)
	}
}

func TestAnUnknownKeyIsNotToldToGetPermissions(t *testing.T) {
	_, env := newRegionWith(t, sim.Options{OnlyListed: true})
	r := connect(t, env)

	_, err := r.Push(t.Context(), someBinary(t, 0), "amd64", nil)
	wantError(t, err, outcome.Failed, "to a valid key")
	_, err = r.Has(t.Context(), "sha256:"+strings.Repeat("0", 64))
	wantError(t, err, outcome.Unknown, "to a valid key")
}
