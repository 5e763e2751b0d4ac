package scaleway

import (
	"fmt"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
)

// Removal is one deletion.
type Removal struct {
	ID    string // unique among the removals
	Item  Item
	After []string // the removals that have to be finished first
	// Claim says that the thing is only given the estate's mark: its node is about
	// to go, and nothing else says whose it is.
	Claim bool
}

// Teardown is how the whole estate is taken down.
type Teardown struct {
	Removals []Removal // in an order in which each comes after those that it waits for
	Kept     []Kept    // what stays, and why
}

// Teardown is how the whole estate is taken down: everything that carries its
// tags, whether or not the file still asks for it, each after what needs
// it. What holds data is kept unless its class is named, and so is what it
// stands on. It is refused while something foreign is in the way, because that
// would be noticed only half way through. It corrects the inventory by its OfClaims.
func (c *Cloud) Teardown(inv *Inventory, named []blueprint.Data) (Teardown, error) {
	if len(inv.Foreign) > 0 {
		f := inv.Foreign[0]
		why := fmt.Sprintf("%s is in the way: %s", f.What, f.Why)
		if more := len(inv.Foreign) - 1; more > 0 {
			why += fmt.Sprintf(" (and %d more)", more)
		}
		do := advice.Say("it is not the estate's, so detach it yourself, then run the command again")
		if len(inv.untagged) > 0 {
			do = advice.Sayf("if it is the estate's, `%s` says which tags it needs; otherwise %s",
				advice.Bastide("plan", advice.Env), do)
		}
		return Teardown{}, outcome.Refuse(fmt.Sprintf("cannot delete the whole estate %s", c.estate.Name), why, do)
	}
	others := ForeignVolumes{c}.settleVolumes(inv)
	holders, copies := splitHolders(inv.copies.items)
	withData := keep(slices.Concat(inv.Items, holders), copies, named)
	explainKeptHolders(withData)
	out := Teardown{Kept: slices.Concat(withData, inv.keptForNamesakes(), keptCopies(copies))}
	stays := map[string]bool{}
	for _, k := range out.Kept {
		stays[removalID(k.Item)] = true
	}
	byKind := map[blueprint.Kind][]Removal{}
	var all []Removal
	var claims []string
	for _, it := range inv.Items {
		if it.unmarked {
			r := Removal{ID: "claim " + removalID(it), Item: it, Claim: true}
			all, claims = append(all, r), append(claims, r.ID)
		}
	}
	for i := len(inv.Items) - 1; i >= 0; i-- {
		it := inv.Items[i]
		if goesAlong(it) || stays[removalID(it)] {
			continue
		}
		r := Removal{ID: removalID(it), Item: it}
		byKind[it.Kind] = append(byKind[it.Kind], r)
		all = append(all, r)
	}
	databases := byKind[blueprint.KindPostgres]
	for _, it := range holders {
		if !stays[removalID(it)] {
			r := holderRemoval(it, databases)
			byKind[it.Kind] = append(byKind[it.Kind], r)
			all = append(all, r)
		}
	}
	for i := range all {
		if all[i].Claim {
			continue
		}
		if all[i].Item.Kind == blueprint.KindServer {
			all[i].After = append(all[i].After, claims...)
		}
		for _, k := range all[i].Item.Kind.Facts().After {
			for _, first := range byKind[k] {
				if all[i].Item.Kind == blueprint.KindVolume && first.Item.CloudID != all[i].Item.on {
					continue // a volume waits for its own server only
				}
				all[i].After = append(all[i].After, first.ID)
			}
		}
	}
	for _, r := range all {
		if !r.Claim {
			out.Kept = append(out.Kept, r.Item.leaves...)
		}
	}
	out.Kept = append(out.Kept, others...)
	out.Removals = inOrder(all)
	return out, c.allowed(out.Removals)
}

// allowed refuses a teardown that would be stopped half way by a protection that
// the provider keeps and a person set on purpose.
func (c *Cloud) allowed(removals []Removal) error {
	var going []Item
	for _, r := range removals {
		going = append(going, r.Item)
		if how, ok := protected(r.Item); ok {
			class := r.Item.Kind.Data()
			unprotect := advice.Command{"scw", "secret", "secret", "unprotect", r.Item.CloudID, "region=" + string(c.Region)}
			return outcome.Refuse(fmt.Sprintf("cannot delete the estate %s with its data of the class %s", c.estate.Name, class),
				fmt.Sprintf("the secret %s is protected", r.Item.Name),
				advice.Sayf("remove the protection (%s, or `%s`), or remove %s from --delete-data", how, unprotect, class))
		}
	}
	return RefuseDeleting("cannot delete the whole estate "+c.estate.Name, going)
}

// protected says that Scaleway refuses to delete a secret, and with what bastide
// takes that away: a secret with a password is never wanted protected.
func protected(it Item) (how advice.Advice, is bool) {
	switch s := it.Spec.(type) {
	case blueprint.Secret:
		return advice.Sayf("protected: false for it in the file and `%s`", advice.Up()), s.Protected
	case blueprint.PostgresSecret:
		return advice.Sayf("`%s`", advice.Up()), s.Protected
	}
	return advice.Advice{}, false
}

func removalID(it Item) string { return blueprint.ID(it.Kind, it.CloudID) }

// goesAlong says that a thing disappears with what it is part of. An interface can
// be without a server.
func goesAlong(it Item) bool { return it.Kind.Facts().PartOf != "" && it.on != "" }

// inOrder sorts removals so that each comes after those that it waits for.
func inOrder(rs []Removal) []Removal {
	done := map[string]bool{}
	var out []Removal
	for len(out) < len(rs) {
		for _, r := range rs {
			ready := !done[r.ID]
			for _, id := range r.After {
				ready = ready && done[id]
			}
			if ready {
				done[r.ID] = true
				out = append(out, r)
			}
		}
	}
	return out
}

// Kept is something of the estate that a teardown leaves.
type Kept struct {
	Item  Item
	Class blueprint.Data // the class of data that it holds; empty when it only carries something kept
	Why   string
	With  string // the command that removes it, where destroy never does
}

// addressesOf are the public addresses that a cloud controller's load balancer
// leaves behind.
// Nothing tells a reserved one from one that came with the load balancer, and a
// released address is lost for good: so all of them stay. One that bastide
// reserved has a step of its own.
func (c *Cloud) addressesOf(b *lb.LB) []Kept {
	var out []Kept
	zone := string(b.Zone)
	for _, ip := range b.IP {
		if ip == nil || c.marked(ip.Tags) {
			continue
		}
		address := Item{Kind: blueprint.KindClusterAddress, Name: ip.IPAddress, CloudID: ip.ID, Zone: zone, Spec: blueprint.EdgeIP{Zone: zone}}
		out = append(out, Kept{Item: address, Why: "it may be reserved on purpose; " + addressCost,
			With: c.removal(blueprint.KindClusterAddress, ip.ID, zone).Text})
	}
	return out
}

// snapshotsOf are the snapshots that a database instance leaves behind.
func (r *reader) snapshotsOf(instance string) []Kept {
	var out []Kept
	for _, s := range r.f.remains.databaseSnapshots {
		if s.InstanceID == instance {
			out = append(out, Kept{Item: Item{Kind: blueprint.KindPostgresSnapshot, Name: s.Name, CloudID: s.ID, Status: string(s.Status)},
				Why:  "snapshots stay when their database is deleted, and you pay for them until they expire or you delete them",
				With: r.removal(blueprint.KindPostgresSnapshot, s.ID, string(s.Region)).Text})
		}
	}
	return out
}

// addressCost is what a public address costs while it is reserved.
var addressCost = func() string {
	p, _ := price.Table().Find("ipv4")
	return fmt.Sprintf("it costs %s euros a month", (p.Amount * price.HoursAMonth).Euros(2))
}()

// keep lists what a teardown leaves: what holds data of a class that was not
// named, and what that or a copy needs, in the order of the items.
func keep(items, copies []Item, named []blueprint.Data) []Kept {
	gone := map[blueprint.Data]bool{"": true}
	for _, d := range named {
		gone[d] = true
	}
	why := map[int]string{}
	stand := map[string]Item{} // step -> what needs it
	rest := slices.Clone(copies)
	for i, it := range items {
		if class := it.Kind.Data(); !gone[class] {
			why[i] = fmt.Sprintf("it holds data (%s)", class)
			rest = append(rest, it)
		}
	}
	for len(rest) > 0 {
		it := rest[0]
		rest = rest[1:]
		for _, step := range blueprint.StandsOn(it.Spec) {
			if _, known := stand[step]; known || step == "" {
				continue
			}
			stand[step] = it
			for i, below := range items {
				if _, kept := why[i]; below.Step != step || kept {
					continue
				}
				why[i] = fmt.Sprintf("the %s %s needs it", it.Kind, it.Name)
				rest = append(rest, below)
			}
		}
	}
	var out []Kept
	for i, it := range items {
		if reason, kept := why[i]; kept {
			k := Kept{Item: it, Why: reason}
			if class := it.Kind.Data(); !gone[class] {
				k.Class = class
			}
			out = append(out, k)
		}
	}
	return out
}
