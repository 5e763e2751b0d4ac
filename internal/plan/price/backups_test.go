package price

import (
	"fmt"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestPriceOfDumpsCopiesAndLeftovers(t *testing.T) {
	e := &estate.Estate{Store: estate.Store{Replica: &estate.Replica{}},
		Backup: &estate.Backup{Volumes: true, Points: estate.Points{Every: "24h"}, Copies: &estate.Copies{Every: "1h"}}}
	dump := blueprint.Snapshot{Size: 100 * estate.GB}
	volume := blueprint.Volume{Size: 100 * estate.GB, IOPS: 5000}
	old := []plan.Stray{{Spec: volume}}
	b := Make(&blueprint.Graph{}, &plan.Live{Created: old}, Table())
	b.AddData(e, Data{Dumps: []plan.Stray{{Spec: dump}}, PointSize: 200e9, Detached: old}, Table())
	if b.After().Month != Monthly(dump)+Monthly(volume) || *b.Have != b.After() {
		t.Errorf("%s, and now %+v", b.Summary(), b.Have)
	}
	text := fmt.Sprint(b.NotPriced(), b.Notes)
	for _, want := range []string{"every 24h costs 30.42", "up to 60.83", Monthly(volume).Euros(2) + " for unattached volumes"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q lacks %q", text, want)
		}
	}
}

// Scaleway's FAQ on Public Gateways gives the large types 3 and 10 Gbit/s.
func TestTimeOfACopyThroughALargeGateway(t *testing.T) {
	for kind, want := range map[string]string{"VPC-GW-L": "at least 4 min", "VPC-GW-XL": "(10000 Mbit/s)"} {
		e := &estate.Estate{Maintenance: estate.Maintenance{InCluster: true}}
		e.Network.Gateway.Type = kind
		if got := fmt.Sprint(gatewayNotes(e)); !strings.Contains(got, want) {
			t.Errorf("%s: %s", kind, got)
		}
	}
}
