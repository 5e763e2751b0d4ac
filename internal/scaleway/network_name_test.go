package scaleway_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

func TestANetworkHidesNoTopLevelDomain(t *testing.T) {
	t.Parallel()
	e := privateEstate(0)
	e.Name = "shop"
	w := newWorld(t, e)
	w.mustUp()

	items := w.wantConverged().Items
	network := items[slices.IndexFunc(items, func(it scaleway.Item) bool { return it.Kind == blueprint.KindPrivateNetwork })]
	if network.Name != "shop-network" || network.Step != "private-network/shop" {
		t.Fatalf("the new network is %+v", network)
	}

	// Older releases chose the first name, and doctor advises the second.
	for _, name := range []string{"shop", "shop-network", "mine"} {
		must(vpc.NewAPI(w.console()).UpdatePrivateNetwork(&vpc.UpdatePrivateNetworkRequest{PrivateNetworkID: network.CloudID, Name: &name}))
		w.wantConverged()
		found := fmt.Sprint(w.examine()["network-name"])
		if strings.Contains(found, "update "+network.CloudID+" name=shop-network") != (name == "shop") {
			t.Errorf("of the network %s, doctor says %s", name, found)
		}
	}
}
