package maintain

import (
	"net/netip"
	"testing"
	"time"

	"bastide/internal/alert"
	"bastide/internal/estate"
)

// A round of the eighth release found the address admitted at 01:00.
func TestStoredCallersAreRemembered(t *testing.T) {
	admitted := time.Date(2027, 1, 8, 1, 0, 0, 0, time.UTC)
	caller := netip.MustParsePrefix("203.0.113.9/32")
	r := roundOf(&estate.Estate{})
	r.Now = admitted.Add(4 * time.Hour)
	r.DryRun = true
	r.Memories = []alert.Memory{alert.Folder("../../../test/compat/testdata/format8/bucket/alerts")}

	since, err := recallCallers(t.Context(), r, []netip.Prefix{caller})
	if err != nil || !since[caller].Equal(admitted) {
		t.Errorf("the address has been admitted since %s (%v), want %s", since[caller], err, admitted)
	}
}
