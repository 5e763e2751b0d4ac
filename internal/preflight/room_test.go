package preflight

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestLikeListsSubstitutesWithTheClosestFirst(t *testing.T) {
	const fewerCores, lessMemory, tooDear, windows, noQuota = "PRO2-XXS", "BASIC2-A4C-8G", "PRO2-S", "POP2-2C-8G-WIN", "DEV1-L"
	for wanted, c := range map[string]struct{ inStock, want []string }{
		nano:         {[]string{arm, "POP2-2C-8G", micro, nano, tooDear, noQuota}, []string{nano, micro, "POP2-2C-8G", arm}},
		micro:        {[]string{micro, fewerCores}, []string{micro}},
		"PRO2-XS":    {[]string{lessMemory}, []string{}},
		"POP2-2C-8G": {[]string{windows}, []string{}},
		"NEW-S":      {[]string{"NEW-S", "NEW-M"}, []string{"NEW-S"}},
	} {
		quotas := limits{}
		for _, kind := range c.inStock {
			quotas[kind] = 1
		}
		delete(quotas, noQuota)
		room := Room{account: Account{Quotas: quotasOf(quotas)}, inStock: map[string][]string{home: c.inStock}}

		expect(t, "like "+wanted, room.Like(wanted, home), c.want)
	}
}

func TestAdviceNamesAnotherZoneOnlyForACloserType(t *testing.T) {
	type stock = map[string][]string
	for name, c := range map[string]struct {
		stock  stock
		micros int // that the file has too
		want   string
	}{
		"no room":             {stock{home: {nano}}, 0, ""},
		"the same substitute": {stock{home: {nano, micro}, nearby: {micro}}, 0, "PLAY2-MICRO in fr-par-1"},
		"a closer type":       {stock{home: {micro}, nearby: {nano}}, 0, "PLAY2-MICRO in fr-par-1, or PLAY2-NANO in fr-par-2"},
		"only elsewhere":      {stock{nearby: {arm}, abroad: {micro}}, 0, "PLAY2-MICRO in nl-ams-1, or BASIC2-A2C-4G (arm64) in fr-par-2"},
		"the file uses it up": {stock{home: {micro}}, 1, ""},
	} {
		a := Account{Quotas: quotasOf(limits{nano: 0, nearby + "/" + nano: 1, micro: 1, arm: 1})}
		room := &Room{account: a, zones: []string{nearby, home, abroad}, inStock: c.stock}

		found := a.Advise(append(nodes(1, nano, home), nodes(c.micros, micro, home)...), room)

		expectProblems(t, name, found, "blocks: "+cmp.Or(c.want, otherNodes))
		for _, p := range found {
			_, places, _ := strings.Cut(p.Advice.Text, "has room for ")
			expect(t, name+": places", places, c.want)
		}
	}
}

func TestRoomNeedsBothQuotaAndStock(t *testing.T) {
	r := newRegion(t)
	r.runs(home)
	r.stocks(nearby, "shortage")
	r.answers[serversIn(abroad)] = broken

	room := ReadRoom(t.Context(), r.Cloud, quotasOf(limits{nano: 2}), []string{home, home, nearby, abroad})

	expect(t, "holds one more", room.Fits(nodes(1, nano, home)), true)
	expect(t, "holds two more", room.Fits(nodes(2, nano, home)), false)
	expect(t, "holds one without stock", room.Fits(nodes(1, nano, nearby)), false)
	expect(t, "knows a zone that answers", room.Knows(home), true)
	expect(t, "knows a silent zone", room.Knows(abroad), false)
	expect(t, "a nil room knows a zone", (*Room)(nil).Knows(home), false)
}

func TestOnlyANewEstateCanLeaveItsRegion(t *testing.T) {
	r := newRegion(t)
	for _, r.First = range []bool{false, true} {
		expect(t, fmt.Sprintf("first %t: its region", r.First), slices.Contains(r.zones(), nearby), true)
		expect(t, fmt.Sprintf("first %t: another region", r.First), slices.Contains(r.zones(), abroad), r.First)
	}
}
