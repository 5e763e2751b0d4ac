package preflight

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/offers"
)

const unlimited = -1

// quotasOf returns the list that Scaleway has for some limits.
func quotasOf(all limits) offers.Quotas {
	titles := map[string]string{rules: offers.RuleQuota[0], storage: offers.StorageQuota[0], volumes: offers.VolumeQuota[0]}
	byKind := map[string]*iam.Quotum{}
	for key, n := range all {
		zone, kind := path.Split(key)
		q := cmp.Or(byKind[kind], &iam.Quotum{Name: cmp.Or(titles[kind], offers.TypeQuota(kind))})
		q.Limits = append(q.Limits, &iam.QuotumLimit{
			Zone: new(scw.Zone(strings.TrimSuffix(zone, "/"))), Limit: new(uint64(max(n, 0))), Unlimited: new(n == unlimited)})
		byKind[kind] = q
	}
	return slices.Collect(maps.Values(byKind))
}

func nodes(n int, kind, zone string) []estate.Node {
	return slices.Repeat([]estate.Node{{Type: kind, Zone: zone}}, n)
}

func TestFitsBlocksOnlyForAQuotaThatScalewayNames(t *testing.T) {
	held := []scaleway.Counted{{Type: nano, Zone: home}, {Type: micro, Zone: home}, {Zone: home}}
	spread := append(nodes(1, nano, home), nodes(1, nano, nearby)...)

	for name, c := range map[string]struct {
		quotas limits
		nodes  []estate.Node
		want   string
	}{
		"just enough":  {limits{nano: 3}, spread, ""},
		"one too many": {limits{nano: 2}, spread, "blocks: NANO is 2: the file has 2 Instances of the type PLAY2-NANO and the project has 1"},
		"unlimited":    {limits{nano: unlimited}, spread, ""},
		"by zone":      {limits{home + "/" + nano: 2, nearby + "/" + nano: 1}, spread, ""},
		"a full zone":  {limits{home + "/" + nano: 1, nearby + "/" + nano: 1}, spread, "blocks: PLAY2-NANO in fr-par-1 is 1"},

		"unread, as published":  {nil, nodes(4, nano, home), ""},
		"unread, too many":      {nil, nodes(5, nano, home), "warns: may have 5, one with a verified identity 10, and yours could not be read"},
		"unread, unpublished":   {nil, nodes(1, "NEW-S", home), "warns: publishes no quota"},
		"unlisted, too many":    {limits{micro: 1}, nodes(5, nano, home), "warns: list does not have yours"},
		"unlisted, unpublished": {limits{micro: 1}, nodes(1, "NEW-S", home), ""},
	} {
		expectProblems(t, name, Account{Quotas: quotasOf(c.quotas), Existing: held}.Fits(c.nodes), c.want)
	}
}

func TestEachQuotaCountsOnlyItsOwnKind(t *testing.T) {
	a := Account{Existing: []scaleway.Counted{{Type: nano}, {}, {}, {Type: volumes, Size: 7 * estate.GB}}}
	for kind, want := range map[string]int{nano: 1, addresses: 2, volumes: 1, storage: 7, snapshots: 0} {
		_, have := a.count(&demand{kind: kind}, offers.Quota{})
		expect(t, kind, have, want)
	}
}
