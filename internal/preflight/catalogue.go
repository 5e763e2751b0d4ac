package preflight

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/offers"
)

// checkCatalogue asks Scaleway about the types and engines with which the plan creates something. The built-in
// tables only warn, because they age.
func checkCatalogue(ctx context.Context, in Input) List {
	var wanted []article
	for _, a := range in.Plan.Actions {
		creates := a.Op == plan.Create
		switch s := a.Step.Spec.(type) {
		case blueprint.Gateway:
			wanted = append(wanted, article{creates, "network.gateway.type", s.Type, in.Cloud.Offers().GatewayTypes})
		case blueprint.LoadBalancer:
			wanted = append(wanted, article{creates, "api.loadBalancer", s.Type, in.Cloud.Offers().LoadBalancerTypes})
		case blueprint.Postgres:
			grows := a.Op == plan.Update && slices.ContainsFunc(a.Changes, func(c plan.Change) bool {
				return c.Attribute == "type"
			})
			wanted = append(wanted,
				article{creates, "services.postgres.engine", s.NewEngine(), in.Cloud.Offers().PostgresEngines},
				article{creates || grows, "services.postgres.type", s.Type, in.Cloud.Offers().DatabaseTypes})
		}
	}
	zones := map[string][]blueprint.Server{}
	for _, s := range in.servers() {
		zones[s.Zone] = append(zones[s.Zone], s)
	}
	return append(
		each(slices.Sorted(maps.Keys(zones)), func(zone string) List { return typesIn(ctx, in, zone, zones[zone]) }),
		each(wanted, func(a article) List { return a.check(ctx, in.Estate.Home()) })...)
}

// article is a value of the file that names an entry of a catalogue.
type article struct {
	bought      bool
	field, name string
	catalogue   func(context.Context) ([]*offers.Article, error)
}

// check needs an answer where only the catalogue knows whether the estate's zone has the product.
func (a article) check(ctx context.Context, zone string) List {
	if !a.bought {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	all, err := a.catalogue(ctx)
	if err != nil {
		return From(err).blocksIf(!estate.KnownZone(zone)) // otherwise Scaleway still refuses the purchase itself
	}
	if len(all) == 0 && !estate.KnownZone(zone) {
		return refuse(a.field+": Scaleway does not offer "+a.name+" in "+zone, "its catalogue is empty there",
			"choose another zone or region in the file")
	}
	var current []string
	for _, o := range all {
		name := o.Name
		if a.name == strings.ToUpper(a.name) { // as the file writes it
			name = strings.ToUpper(name)
		}
		if !o.Ended {
			current = append(current, name)
		}
	}
	do := "write one of " + strings.Join(current, ", ")
	if near := estate.Nearest(a.name, current); near != "" && len(current) > 8 {
		do = "write another one, such as " + near
	}
	family, _, _ := strings.Cut(a.name, "-")
	switch i := slices.IndexFunc(all, func(o *offers.Article) bool { return strings.EqualFold(o.Name, a.name) }); {
	case i < 0: // a list with other kinds of names proves nothing
		return refuse(a.field+": Scaleway does not offer "+a.name, "its catalogue lacks it", do).
			blocksIf(slices.ContainsFunc(current, func(name string) bool { return strings.HasPrefix(name, family) }))
	case all[i].Ended:
		return refuse(a.field+": Scaleway has ended "+a.name, "it creates nothing new with it", do)
	case all[i].SoldOut:
		return warn(a.field+": "+a.name+" may not be available", "the catalogue says that it is out of stock",
			"to be sure, "+do)
	}
	return nil
}

// typesIn judges the types of the new Instances of a zone. checkStock reports those that the zone lacks.
func typesIn(ctx context.Context, in Input, zone string, servers []blueprint.Server) (out List) {
	nodes := map[string][]string{}
	for _, s := range servers {
		nodes[s.Type] = append(nodes[s.Type], s.Name)
	}
	types, err := in.Cloud.Offers().InstanceTypes(ctx, zone)
	if err != nil { // the table has the processor of the others
		return From(err).blocksIf(slices.ContainsFunc(in.Estate.UnknownTypes(), func(name string) bool {
			return nodes[name] != nil
		}))
	}
	slices.SortFunc(types, func(a, b *estate.InstanceType) int { return strings.Compare(a.Name, b.Name) })
	for _, t := range types {
		if nodes[t.Name] == nil {
			continue
		}
		role := estate.RoleWorker
		if t.Name == in.Estate.ControlPlane.Type {
			role = estate.RoleControlPlane
		}
		what := "cannot create " + strings.Join(nodes[t.Name], ", ")
		switch unfit, why, do := t.Unfit(role); {
		case t.EndOfService:
			out = append(out, refuse(what, t.Name+" has reached its end of service",
				advice.Sayf("choose a current type in the file; see: %s",
					advice.Command{"scw", "instance", "server-type", "list"}))...)
		case unfit != "":
			out = append(out, refuse(what, unfit+"; "+why, do)...)
		case t.Arch != "x86_64" && t.Arch != estate.ARM:
			out = append(out, refuse(what, fmt.Sprintf("%s has the processor %s, for which Talos has no image", t.Name, t.Arch),
				"choose another type in the file")...)
		case (t.Arch == estate.ARM) != (in.Estate.TypeOf(t.Name).Arch == estate.ARM):
			out = append(out,
				refuse(what, "the plan has an image for another processor, because the catalogue did not answer earlier",
					"run the command again")...)
		case in.Estate.Talos.Snapshot != "" && len(in.Estate.Arches()) > 1 &&
			slices.Contains(in.Estate.UnknownTypes(), t.Name):
			out = append(out,
				refuse(what, "talos.snapshot is a disk for one processor, and the estate has Instances with x86_64 and with arm64",
					"remove talos.snapshot, and bastide builds an image for each")...)
		}
	}
	return out
}
