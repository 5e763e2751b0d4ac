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
)

// checkStock looks for the types of servers. Scaleway itself tells only when it creates or starts one, half way
// through a run.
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
		return From(err)
	}
	for _, kind := range slices.Sorted(maps.Keys(wanted)) {
		nodes := strings.Join(wanted[kind], ", ")
		switch stock[kind] {
		case "":
			out = append(out, refuse("cannot create "+nodes, fmt.Sprintf("%s does not offer the type %s", zone, kind),
				"choose another type or zone in the file")...)
		case instance.ServerTypesAvailabilityShortage:
			out = append(out, refuse("cannot create "+nodes, fmt.Sprintf("%s is out of stock in %s", kind, zone),
				adviceInShortage(in, wanted[kind][0]))...)
		case instance.ServerTypesAvailabilityScarce:
			out = append(out, scarce(nodes, kind, zone)...)
		}
	}
	return out
}

func adviceInShortage(in Input, node string) advice.Advice {
	do := advice.Say("choose another type or zone in the file, or try again later")
	if in.Inventory == nil {
		return do
	}

	if server, _ := in.Inventory.Node(node); server != "" {
		do = do.And(advice.Sayf("if a dead worker keeps volumes, `%s` says how to free them meanwhile",
			advice.Bastide("status", advice.Env)))
	}
	return do
}

func scarce(nodes, kind, zone string) List {
	return warn(nodes+" may not get a server", fmt.Sprintf("%s is almost out of stock in %s", kind, zone),
		"to be sure, choose another type or zone in the file")
}
