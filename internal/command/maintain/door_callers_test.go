package maintain

import (
	"net/netip"
	"testing"
	"time"

	"bastide/internal/alert"
	"bastide/internal/estate"
	"bastide/internal/scaleway"
)

func TestACallerThatStaysAdmittedIsReported(t *testing.T) {
	first := netip.MustParsePrefix("203.0.113.10/32")
	second := netip.MustParsePrefix("203.0.113.20/32")
	bucket := alert.Folder(t.TempDir())
	for _, c := range []struct {
		hour     time.Duration
		admitted []netip.Prefix
		want     string
	}{
		{0, []netip.Prefix{first}, ""},
		{4, []netip.Prefix{second}, ""},
		{6, []netip.Prefix{first, second}, ""},
		{8, []netip.Prefix{second}, "door-left-open"},
		{9, nil, ""},
	} {
		r := roundOf(&estate.Estate{Admin: estate.Admin{TalosAPI: estate.TalosAPIOnDemand, AdmitCaller: true}})
		r.Now = saturday.Add(c.hour * time.Hour)
		r.Memories = append(r.Memories, bucket)
		r.Status.Survey.Inventory = &scaleway.Inventory{Admitted: c.admitted}

		if err := openDoor(t.Context(), r); err != nil || told(r) != c.want {
			t.Errorf("%v: the round says %q (%v)", c, told(r), err)
		}
	}
}
