package preflight

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/offers"
)

// Room says where an account can have which Instances: its quota has to allow them, and the zone has to sell them.
type Room struct {
	account Account
	zones   []string            // in the order of preference
	inStock map[string][]string // types, by the zones that answered
}

const (
	roomPatience = 5 * time.Second // the room is only for advice
	dearest      = 3               // a substitute costs at most so many times as much as the wanted type
	mostZones    = 3               // that advice names
)

// ReadRoom reads the stock and the project's Instances in zones. A zone that does not answer has no room.
func ReadRoom(ctx context.Context, c *scaleway.Cloud, quotas offers.Quotas, zones []string) *Room {
	ctx, cancel := context.WithTimeout(ctx, roomPatience)
	defer cancel()
	r := &Room{account: Account{Quotas: quotas}, inStock: map[string][]string{}}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, zone := range zones {
		if slices.Contains(r.zones, zone) {
			continue
		}
		r.zones = append(r.zones, zone)
		wg.Go(func() {
			held, types, err := readZone(ctx, c, zone)
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			r.account.Existing = append(r.account.Existing, held...)
			r.inStock[zone] = types
		})
	}
	wg.Wait()
	return r
}

func readZone(
	ctx context.Context, c *scaleway.Cloud, zone string,
) (held []scaleway.Counted, types []string, err error) {
	if held, err = c.CountedServersIn(ctx, zone); err != nil {
		return nil, nil, err
	}
	stock, err := c.Offers().StockIn(ctx, zone)
	for name, has := range stock {
		if has != instance.ServerTypesAvailabilityShortage {
			types = append(types, name)
		}
	}
	return held, types, err
}

// Knows says whether a zone was read. A nil Room knows none.
func (r *Room) Knows(zone string) bool { return r != nil && len(r.inStock[zone]) > 0 }

// Fits says whether the account can have these Instances.
func (r *Room) Fits(nodes []estate.Node) bool {
	return len(r.account.Fits(nodes)) == 0 && !slices.ContainsFunc(nodes, func(n estate.Node) bool {
		return !slices.Contains(r.inStock[n.Zone], n.Type)
	})
}

// Like lists the types that a zone sells, for which the account has a quota, and that are at least as large as the
// wanted one. The best substitute is the first.
func (r *Room) Like(wanted, zone string) []string {
	want, _ := estate.LookupInstanceType(wanted)
	names := slices.DeleteFunc(slices.Clone(r.inStock[zone]), func(name string) bool {
		t, _ := estate.LookupInstanceType(name)
		_, unfit, _ := t.Unfit(estate.RoleWorker)
		if name != wanted && (t.EndOfService || unfit != "" || t.Cores < want.Cores || t.Memory < want.Memory ||
			monthly(name) == 0 || monthly(name) > dearest*monthly(wanted)) {
			return true
		}
		_, listed := r.account.Quotas.Of(zone, offers.TypeQuota(name))
		return !listed
	})
	slices.SortFunc(names, func(a, b string) int {
		return cmp.Or(distance(wanted, a)-distance(wanted, b), cmp.Compare(monthly(a), monthly(b)), cmp.Compare(a, b))
	})
	return names
}

func monthly(kind string) price.Amount { return price.Monthly(blueprint.Server{Type: kind}) }

func archOf(kind string) string {
	t, _ := estate.LookupInstanceType(kind)
	return t.Arch
}

// distance is how much a substitute changes. Another processor needs other images of all applications.
func distance(wanted, other string) int {
	switch {
	case other == wanted:
		return 0
	case archOf(other) == archOf(wanted):
		return 1
	}
	return 2
}

// place is a type in a zone.
type place struct{ kind, zone string }

// places are the best substitutes for a demand, one for each zone that has room beside the other demands. Those in
// the demand's own zones come first.
func (r *Room) places(d *demand, all demands) []place {
	var here, elsewhere []place
	for _, zone := range r.zones {
		names := r.Like(d.kind, zone)
		i := slices.IndexFunc(names, func(name string) bool {
			moved := instances(name, "", "")
			moved.wanted = map[string]int{zone: d.total()}
			if name != d.kind && all[name] != nil {
				moved.wanted[zone] += all[name].total()
			}
			return len(r.account.exceeds(&moved)) == 0
		})
		switch {
		case i < 0:
		case d.wanted[zone] > 0:
			here = append(here, place{names[i], zone})
		default:
			elsewhere = append(elsewhere, place{names[i], zone})
		}
	}
	if len(here) > 0 { // then only a closer type is worth another zone
		elsewhere = slices.DeleteFunc(elsewhere, func(p place) bool {
			return distance(d.kind, p.kind) >= distance(d.kind, here[0].kind)
		})
	}
	slices.SortStableFunc(elsewhere, func(a, b place) int {
		return distance(d.kind, a.kind) - distance(d.kind, b.kind)
	})
	return append(here, elsewhere...)
}

// advise tells each demand for Instances where there is room.
func (r *Room) advise(all demands) {
	for _, d := range all {
		var named []string
		for _, p := range r.places(d, all) {
			if archOf(p.kind) != archOf(d.kind) {
				p.kind += " (" + archOf(p.kind) + ")"
			}
			named = append(named, p.kind+" in "+p.zone)
		}
		if len(named) > 0 {
			d.less = "change type or zone in the file: your account has room for " +
				strings.Join(named[:min(len(named), mostZones)], ", or ")
		}
	}
}

// zones are those to which the plan's nodes could go, the nearest first. Only a new estate can leave its region.
func (in Input) zones() []string {
	near := in.Estate.NodeZones()
	var far []string
	for _, zone := range estate.Zones() {
		if estate.RegionOf(zone) == in.Estate.Scaleway.Region {
			near = append(near, zone)
		} else if in.First {
			far = append(far, zone)
		}
	}
	return append(near, far...)
}
