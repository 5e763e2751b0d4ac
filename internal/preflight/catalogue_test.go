package preflight

import (
	"context"
	"fmt"
	"io"
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/offers"
)

func TestAnArticleBlocksOnlyIfTheCatalogueIsCertain(t *testing.T) {
	const newZone = "xx-new-1"
	type list = []*offers.Article
	for name, c := range map[string]struct {
		zone      string
		catalogue list // nil if it does not answer
		want      string
	}{
		"offered":               {home, list{{Name: "lb-s"}}, ""},
		"sold out":              {home, list{{Name: "lb-s", SoldOut: true}}, "warns: out of stock"},
		"ended":                 {home, list{{Name: "lb-s", Ended: true}, {Name: "lb-m"}}, "blocks: nothing new with it: write one of LB-M"},
		"missing":               {home, list{{Name: "lb-m"}}, "blocks: lacks it: write one of LB-M"},
		"missing among many":    {home, slices.Repeat(list{{Name: "lb-m"}}, 9), "blocks: such as LB-M"},
		"other kinds of names":  {home, list{{Name: "small"}}, "warns: lacks it"},
		"empty":                 {home, list{}, "warns: lacks it"},
		"unread":                {home, nil, "warns: did not finish"},
		"offered in a new zone": {newZone, list{{Name: "lb-s"}}, ""},
		"empty in a new zone":   {newZone, list{}, "blocks: empty there"},
		"unread in a new zone":  {newZone, nil, "blocks: did not finish"},
	} {
		a := article{bought: true, name: "LB-S", catalogue: func(context.Context) (list, error) {
			if c.catalogue == nil {
				return nil, io.EOF
			}
			return c.catalogue, nil
		}}

		expectProblems(t, name, a.check(t.Context(), c.zone), c.want)
	}
}

func TestTheCatalogueMattersOnlyForPurchases(t *testing.T) {
	r := newRegion(t)
	gateway := blueprint.Gateway{Type: "VPC-GW-NONE"}
	database := func(op plan.Op, changed string) plan.Action {
		return action(op, blueprint.KindPostgres, "db", blueprint.Postgres{Engine: "PostgreSQL-1", Type: "DB-NONE"}, changed)
	}

	for name, c := range map[string]struct {
		action plan.Action
		want   string
	}{
		"a new gateway":  {action(plan.Create, blueprint.KindGateway, "gw", gateway), "blocks: network.gateway.type"},
		"a kept gateway": {action(plan.Keep, blueprint.KindGateway, "gw", gateway), ""},
		"a new balancer": {action(plan.Create, blueprint.KindLoadBalancer, "lb", blueprint.LoadBalancer{Type: "LB-X"}), "blocks: LB-X"},
		"a new database": {database(plan.Create, ""), "blocks: postgres.engine\nblocks: postgres.type"},
		"another type":   {database(plan.Update, "type"), "blocks: postgres.type"},
		"another size":   {database(plan.Update, "size"), ""},
	} {
		r.plans(c.action)
		r.expect(name, checkCatalogue, c.want)
	}
}

func TestTheCatalogueJudgesInstanceTypes(t *testing.T) {
	const fit = `"ram": 8589934592, "arch": "x86_64"`
	for name, c := range map[string]struct {
		kind, entry, want string // without an entry, the catalogue does not answer
	}{
		"fit":                   {nano, fit, ""},
		"arm64":                 {arm, `"ram": 8589934592, "arch": "arm64"`, ""},
		"a new type":            {"NEW-S", fit, ""},
		"ended":                 {nano, fit + `, "end_of_service": true`, "blocks: end of service"},
		"a small control plane": {nano, `"ram": 1024`, "blocks: for a control plane node"},
		"a small worker":        {micro, `"ram": 1024`, "blocks: for a worker"},
		"an unknown processor":  {nano, `"ram": 8589934592, "arch": "riscv"`, "blocks: Talos has no image"},
		"the wrong image":       {arm, fit, "blocks: an image for another processor"},
		"unread":                {nano, "", "warns: Instance types"},
		"unread, a new type":    {"NEW-S", "", "blocks: Instance types"},
	} {
		r := newRegion(t)
		r.Estate.Pools = []estate.Pool{{Name: "web", Count: 1, Type: c.kind}}
		r.plans(server(plan.Create, c.kind))
		r.answers["/products/servers"] = broken
		if c.entry != "" {
			r.lists("/products/servers", "servers", fmt.Sprintf(`{%q: {%s}}`, c.kind, c.entry))
		}

		r.expect(name, checkCatalogue, c.want)
	}
}

func TestOneSnapshotCannotServeANewTypeWithAnotherProcessor(t *testing.T) {
	r := newRegion(t)
	r.Estate.Pools = []estate.Pool{{Name: "web", Count: 1, Type: "NEW-S"}}
	r.Estate.Unlisted = map[string]estate.InstanceType{"NEW-S": {Arch: estate.ARM}}
	r.lists("/products/servers", "servers", `{"NEW-S": {"ram": 8589934592, "arch": "arm64"}}`)
	r.plans(server(plan.Create, "NEW-S"))
	r.expect("with talos.snapshot", checkCatalogue, "blocks: a disk for one processor")

	r.Estate.Talos.Snapshot = ""
	r.expect("without it", checkCatalogue, "")
}
