package scaleway

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// optionalKinds are the kinds that up deletes when their step has left the graph. A kind that is PartOf one of them
// goes with it, and needs no entry. Nodes, SSH keys and the records of edge.hosts have removals of their own.
var optionalKinds = []blueprint.Kind{
	blueprint.KindAddress, blueprint.KindSecurityGroup, blueprint.KindPlacementGroup, blueprint.KindLoadBalancer,
	blueprint.KindEdgeIP, blueprint.KindDNSRecord,
	blueprint.KindPostgres, blueprint.KindPostgresSecret, blueprint.KindBucket, blueprint.KindRegistry,
	blueprint.KindPodRegistry, blueprint.KindSecret,
}

// deletions decides which leftovers up may delete.
type deletions struct {
	inv   *Inventory
	graph *blueprint.Graph
	live  *plan.Live
}

// mark gives these leftovers and their parts a Deletion.
func (d deletions) mark() {
	for _, it := range d.inv.Items {
		if !d.hasLeft(it) || d.mayReturn(it) || d.inUse(it) {
			continue
		}
		deletion, why := d.describe(it)
		for _, part := range d.inv.Items {
			belongs := (part.Kind.Facts().PartOf == it.Kind && part.on == it.CloudID) || removalID(part) == removalID(it)
			if i := slices.IndexFunc(d.live.Strays, part.isStray); belongs && i >= 0 {
				d.live.Strays[i].Deletion = deletion
				d.live.Strays[i].Why = why
			}
		}
	}
}

// hasLeft reports whether a resource is the only one of a step that the graph no longer has. If two claim a step,
// one may be a person's copy.
func (d deletions) hasLeft(it Item) bool {
	if _, wanted := d.graph.Step(it.Step); wanted || !slices.Contains(optionalKinds, it.Kind) {
		return false
	}
	twin := func(other Item) bool { return other.Step == it.Step && other.Second }
	return strings.HasPrefix(it.Step, blueprint.ID(it.Kind, "")) && !strings.HasSuffix(it.Step, rescueSuffix) &&
		it.left.why == "" && slices.ContainsFunc(d.live.Strays, it.isStray) && !slices.ContainsFunc(d.inv.Items, twin)
}

// mayReturn reports whether the file still has a resource, and the graph only lacks the nodes for it.
func (d deletions) mayReturn(it Item) bool {
	e := d.inv.file
	switch it.Kind {
	case blueprint.KindDNSRecord:
		return e.DNS != nil && e.DNS.Edge != "" && blueprint.RecordName(e.DNS.Edge, e.DNS.Zone) == it.Name
	case blueprint.KindPlacementGroup, blueprint.KindSecurityGroup:
		first, _, _ := strings.Cut(it.Step, "_") // a number or a zone may follow
		return slices.ContainsFunc(e.Pools, func(p estate.Pool) bool {
			return p.Autoscaled() && first == blueprint.ID(it.Kind, e.Name+"-"+p.Name)
		})
	}
	return false
}

// inUse reports whether something that stays still uses a resource.
func (d deletions) inUse(it Item) bool {
	switch it.Kind {
	case blueprint.KindAddress:
		for _, ip := range d.inv.listings.addresses {
			if holder := orZero(ip.Resource).ID; ip.ID == it.CloudID && holder != "" {
				return !d.inv.gone[holder] && !d.goes(holder)
			}
		}
	case blueprint.KindPlacementGroup, blueprint.KindSecurityGroup:
		return d.hasGuests(it) || slices.ContainsFunc(d.inv.Items, func(server Item) bool {
			s, _ := server.Spec.(blueprint.Server)
			return (s.PlacementGroup == it.Step || s.SecurityGroup == it.Step) && !d.leavesGroups(server)
		})
	case blueprint.KindPostgresSecret: // the password is the only way into an instance that stays
		return slices.ContainsFunc(d.inv.Items, func(instance Item) bool {
			return instance.Kind == blueprint.KindPostgres && !d.hasLeft(instance)
		})
	}
	return false
}

func (d deletions) goes(cloudID string) bool {
	return slices.ContainsFunc(d.inv.Items, func(it Item) bool { return it.CloudID == cloudID && d.hasLeft(it) })
}

// leavesGroups reports whether up deletes a server, or moves it to the groups of the file.
func (d deletions) leavesGroups(server Item) bool {
	node := nodeOf(server.Step)
	_, removed := d.live.Steps[blueprint.ID(blueprint.KindRemovedNode, node)]
	managed := d.live.Steps[server.Step].CloudID == server.CloudID
	return api.Leaving(server.Status) || ((removed || managed) && !slices.Contains(d.inv.file.Frozen, node))
}

// hasGuests reports whether a security group has servers that are not the estate's.
func (d deletions) hasGuests(group Item) bool {
	for _, g := range d.inv.listings.groups {
		for _, s := range g.Servers {
			if g.ID == group.CloudID && s != nil && d.inv.listings.guests[s.ID] {
				return true
			}
		}
	}
	return false
}

// describe returns the deletion of a resource, and why that is a leftover until then.
func (d deletions) describe(it Item) (deletion *plan.Deletion, why string) {
	deletion = &plan.Deletion{Step: it.Step, Class: it.Kind.Data()}
	why = "it is not in the file"
	switch {
	case deletion.Class != "":
		why += ", and stays with its data"
	case it.Kind == blueprint.KindEdgeIP:
		deletion.Class = blueprint.DataAddresses
		why += ", and stays because Scaleway never gives an address back"
	case it.evidence.elsewhere:
		deletion.Class = blueprint.DataAddresses
		why += ", and stays because it leads to no address of the estate"
	}
	if it.Kind == blueprint.KindEdgeIP && it.on != "" && !d.goes(it.on) {
		deletion.Serves = true
		why += "; it can be released when the load balancer " + it.on + " has gone with its Service"
	}
	if _, is := protected(it); is {
		region := "region=" + d.inv.file.Scaleway.Region
		deletion.Unprotect = advice.Command{"scw", "secret", "secret", "unprotect", it.CloudID, region}
	}
	if names := d.databasesOn(it); len(names) > 0 {
		deletion.Detail = []string{"deleted with all its users and databases: " + strings.Join(names, ", ")}
	}
	return deletion, why
}

// databasesOn names all databases of an instance, also those that no file ever had.
func (d deletions) databasesOn(it Item) (names []string) {
	for _, instance := range d.inv.listings.databases {
		for _, database := range instance.databases {
			if instance.ID == it.CloudID {
				names = append(names, database.Name)
			}
		}
	}
	slices.Sort(names)
	return names
}

// Apply also deletes the resources that have left the file. A bucket has to be empty by then.
func (l Layer) Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	if a.Op != plan.Delete || !slices.Contains(optionalKinds, a.Step.Kind) || a.Step.Kind == blueprint.KindDNSRecord {
		return l.Cloud.Apply(ctx, a, known)
	}
	removed := plan.Observed{Step: a.Step.ID, Status: "removed", Settled: true}
	for _, it := range l.Read.Items {
		if it.Step == a.Step.ID && it.Kind == a.Step.Kind {
			return removed, l.Delete(ctx, Removal{Item: it})
		}
	}
	return removed, nil
}
