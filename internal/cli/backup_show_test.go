package cli

import (
	"strings"
	"testing"

	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/store"
)

func TestShowOffersOnlyWhatCanBeRestored(t *testing.T) {
	record := store.Point{ID: "ID", Volumes: []store.PointVolume{{Namespace: "shop", Claim: "data", Size: 1e10, Zone: "z"}}}
	broken := points.Point{Point: record, State: points.Broken}
	copied := &offsite.Summary{State: points.Whole}

	for want, shown := range map[string]shownPoint{
		"the claim shop/data, 10 GB in z (not available)": {Point: broken},
		"bastide backup list ENV":                         {Point: broken},
		"restore ENV --point ID --from replica":           {Point: broken, replica: "far", Copy: copied},
		"off-site copy: complete, in the bucket far\n":    {Point: broken, replica: "far", Copy: copied},
		"off-site copy: unknown: no answer":               {Point: broken, replica: "far", CopyError: "no answer"},
		"off-site copy: none in the bucket far":           {Point: broken, replica: "far"},
	} {
		if got := shown.text(""); !strings.Contains(got, want) {
			t.Errorf("%q is not in:\n%s", want, got)
		}
	}
}
