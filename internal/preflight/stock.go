package preflight

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// checkStock checks that the server types are in stock. Scaleway's list is only a forecast, so a shortage blocks only
// nodes that can wait.
func checkStock(ctx context.Context, in Input) List {
	wanted := map[string]map[string][]string{} // names of nodes by zone and type
	for _, a := range in.Plan.Actions {
		// A server that stops gives up its place, and needs a new one.
		if s, ok := a.Step.Spec.(blueprint.Server); ok && (a.Op == plan.Create || a.Stops()) {
			if wanted[s.Zone] == nil {
				wanted[s.Zone] = map[string][]string{}
			}
			wanted[s.Zone][s.Type] = append(wanted[s.Zone][s.Type], a.Step.Name)
		}
	}
	return append(
		each(slices.Sorted(maps.Keys(wanted)), func(zone string) List { return stockIn(ctx, in, zone, wanted[zone]) }),
		each(created[blueprint.MetalServer](in.Plan), func(s blueprint.MetalServer) List {
			offer, err := in.Cloud.Offers().Offer(ctx, s)
			if err == nil && offer.Stock == baremetal.OfferStockLow {
				return scarce(s.Name, s.Type, s.Zone)
			}
			return From(err)
		})...)
}

func stockIn(ctx context.Context, in Input, zone string, wanted map[string][]string) (out List) {
	stock, err := in.Cloud.Offers().StockIn(ctx, zone)
	if err != nil {
		return From(err).blocksIf(slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(wanted))...), in.canWait))
	}
	for _, kind := range slices.Sorted(maps.Keys(wanted)) {
		nodes := strings.Join(wanted[kind], ", ")
		switch stock[kind] {
		case "":
			out = append(out, refuse("cannot create "+nodes, fmt.Sprintf("%s does not offer the type %s", zone, kind),
				"choose another type or zone in the file")...)
		case instance.ServerTypesAvailabilityShortage:
			out = append(out, soldOut(in, wanted[kind], kind, zone)...)
		case instance.ServerTypesAvailabilityScarce:
			out = append(out, scarce(nodes, kind, zone)...)
		}
	}
	return out
}

func soldOut(in Input, nodes []string, kind, zone string) List {
	why := fmt.Sprintf("%s is out of stock in %s", kind, zone)
	waiting := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !in.canWait(node) })
	if len(waiting) > 0 {
		return refuse("cannot create "+strings.Join(waiting, ", "), why,
			"choose another type or zone in the file, or try again later")
	}
	return warn(strings.Join(nodes, ", ")+" may not get a server", why+", by Scaleway's list",
		"bastide tries anyway; to be sure, choose another type or zone in the file")
}

// canWait reports whether a node's new server can be put off without harm: its present server works, the estate is
// new, or the autoscaler can try another pool.
func (in Input) canWait(node string) bool {
	if in.Outage {
		return false
	}
	server, begun := "", false
	if in.Inventory != nil {
		server, begun = in.Inventory.Node(node)
	}
	if server != "" {
		return !slices.Contains(in.Broken, node)
	}
	return !begun && (in.First || slices.Contains(in.Estate.Extras, node))
}

// Substitutes names types that a zone has in place of one that is sold out, if it can read any. They have the same
// processor, so that they start from the same disks.
func Substitutes(ctx context.Context, c *scaleway.Cloud, kind, zone string) advice.Advice {
	reading, cancel := context.WithTimeout(ctx, roomPatience)
	defer cancel()
	quotas, err := c.Offers().Quotas(reading)
	if err != nil {
		return advice.Advice{}
	}
	names := slices.DeleteFunc(ReadRoom(ctx, c, quotas, []string{zone}).Like(kind, zone),
		func(name string) bool { return name == kind || archOf(name) != archOf(kind) })
	if len(names) == 0 {
		return advice.Advice{}
	}
	const most = 3
	return advice.Sayf("%s lists %s as in stock", zone, strings.Join(names[:min(len(names), most)], ", "))
}

func scarce(nodes, kind, zone string) List {
	return warn(nodes+" may not get a server", fmt.Sprintf("%s is almost out of stock in %s", kind, zone),
		"to be sure, choose another type or zone in the file")
}
