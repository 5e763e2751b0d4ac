package scaleway_test

import (
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"

	"bastide/internal/outcome"
)

// inSharedVPC returns an estate whose VPC has its name and no tags, as after an import.
func inSharedVPC(t *testing.T) *world {
	w := newWorld(t, privateEstate(1))
	w.mustUp()

	console := vpc.NewAPI(w.console())
	n := must(console.GetPrivateNetwork(&vpc.GetPrivateNetworkRequest{PrivateNetworkID: w.find("private-network/staging").CloudID}))(t)
	n.Tags = append(n.Tags, "bastide:shared-vpc")
	must(console.UpdatePrivateNetwork(&vpc.UpdatePrivateNetworkRequest{PrivateNetworkID: n.ID, Tags: &n.Tags}))(t)
	must(console.UpdateVPC(&vpc.UpdateVPCRequest{VpcID: n.VpcID, Tags: &[]string{}}))(t)
	w.wantConverged()
	return w
}

func TestDoctorDoesNotSuggestTaggingASharedVPC(t *testing.T) {
	t.Parallel()
	if found := inSharedVPC(t).examine(); len(found) > 0 {
		t.Errorf("doctor found %v", found)
	}
}

func TestEstateInASharedVPCCannotMove(t *testing.T) {
	t.Parallel()
	w := inSharedVPC(t)

	for _, c := range []struct{ region, zone, is string }{{"fr-par", "fr-par-2", "fr-par-1"}, {"nl-ams", "nl-ams-1", "fr-par"}} {
		w.estate.Scaleway.Region = c.region
		w.estate.Scaleway.Zones = []string{c.zone}
		_, err := w.cloud().Inventory(t.Context())
		wantError(t, err, outcome.Refused, "staging is in "+c.is+"; an estate cannot move")
	}
}
