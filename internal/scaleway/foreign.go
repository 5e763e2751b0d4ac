package scaleway

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

func (r *reader) stranger(what, why string) {
	r.inv.Foreign = append(r.inv.Foreign, Foreign{what, why})
}

// strangers finds what is in the estate's way without its tags.
func (r *reader) strangers() {
	for _, n := range r.f.networks {
		if _, ours := r.refs[n.VpcID]; ours && !r.marked(n.Tags) {
			r.stranger(fmt.Sprintf("the private network %s (%s)", n.Name, n.ID), "it is in the estate's VPC")
		}
	}
	known := r.f.unreadHolders() // and everything that carries the mark
	for _, it := range r.inv.Items {
		known[it.CloudID] = true
	}
	for _, it := range r.f.copies.items {
		known[it.CloudID] = true
	}
	for _, i := range r.f.instances {
		if isHolderOf(r.Cloud, i) { // one that is being deleted is no copy, and may still have its address
			known[i.ID] = true
		}
	}
	for _, ip := range r.f.addresses {
		if _, ours := r.refs[r.f.networkOf(ip)]; !ours {
			continue
		}
		r.inv.taken = append(r.inv.taken, addressOf(ip))
		if r.holdsOurs(ip, known) || ip.Resource != nil && r.f.gone[ip.Resource.ID] {
			continue
		}
		if !r.isUntagged(orZero(ip.Resource).ID) {
			r.inv.holders[addressOf(ip)] = holder(ip)
		}
		r.stranger(holder(ip), fmt.Sprintf("it uses %s in the estate's private network", addressOf(ip)))
	}
	for _, g := range r.f.groups {
		for _, s := range g.Servers {
			if s != nil && r.f.guests[s.ID] {
				r.stranger(fmt.Sprintf("the server %s (%s)", s.Name, s.ID), fmt.Sprintf("it uses the estate's security group %s", g.Name))
			}
		}
	}
	for i := range r.inv.Items {
		it := &r.inv.Items[i]
		if it.Kind == blueprint.KindVolume && r.f.guests[it.on] {
			if !r.isUntagged(it.on) {
				it.Broken = fmt.Sprintf("the server %s uses it, and is not the estate's", it.on)
				it.remedy = advice.Say("detach it from that server, then run the command again; it has the node's data")
			}
			r.stranger(fmt.Sprintf("the server %s", it.on), fmt.Sprintf("it uses the estate's volume %s", it.Name))
		}
	}
}

// findGuests looks for servers of others that use a volume or a group of the
// estate. A server that was just deleted stays in those references for some
// seconds, so each one that is not the estate's is asked for itself.
func (c *Cloud) findGuests(ctx context.Context, f *found) error {
	ours, unknown := map[string]bool{}, map[string]scw.Zone{}
	for _, s := range f.servers {
		ours[s.ID] = c.marked(s.Tags)
	}
	for _, v := range f.volumes {
		if id := resources.ServerOf(v); id != "" && !ours[id] && c.marked(v.Tags) {
			unknown[id] = v.Zone
		}
	}
	for _, g := range f.groups {
		for _, s := range g.Servers {
			if s != nil && !ours[s.ID] {
				unknown[s.ID] = g.Zone
			}
		}
	}
	ids := slices.Collect(maps.Keys(unknown))
	exists, gone := make([]bool, len(ids)), make([]bool, len(ids))
	err := api.Together(ctx, len(ids), func(ctx context.Context, i int) error {
		s, err := c.in(unknown[ids[i]]).resources().ReadServer(ids[i])(ctx)
		exists[i], gone[i] = err == nil && !c.marked(s.Tags), api.NotFound(err)
		if err == nil || api.NotFound(err) {
			return nil
		}
		return c.CannotTell(fmt.Sprintf("the server %s could not be read", ids[i]), err)
	})
	f.guests, f.gone = map[string]bool{}, map[string]bool{}
	for i, id := range ids {
		f.guests[id], f.gone[id] = exists[i], gone[i]
	}
	return err
}

// findGone asks for each load balancer, gateway network and database that IPAM shows in one of the
// estate's networks and that no listing has: IPAM lags, and one that has just
// been deleted is in no one's way.
func (c *Cloud) findGone(ctx context.Context, f *found) error {
	ours := map[string]bool{}
	for _, n := range f.networks {
		ours[n.ID] = c.marked(n.Tags)
	}
	var unknown []*ipam.IP
	for known, i := f.things(), 0; i < len(f.addresses); i++ {
		ip := f.addresses[i]
		if ip.Resource != nil && ip.Resource.ID != "" && !known[ip.Resource.ID] && ours[f.networkOf(ip)] &&
			c.resources().ReadHolder(ip) != nil {
			unknown = append(unknown, ip)
		}
	}
	gone := make([]bool, len(unknown))
	err := api.Together(ctx, len(unknown), func(ctx context.Context, i int) error {
		err := c.resources().ReadHolder(unknown[i])(ctx)
		gone[i] = api.NotFound(err)
		if err == nil || gone[i] || api.Forbidden(err) { // what may not be seen is taken to be there
			return nil
		}
		return c.CannotTell(fmt.Sprintf("%s could not be read", holder(unknown[i])), err)
	})
	for i, ip := range unknown {
		f.gone[ip.Resource.ID] = gone[i]
	}
	return err
}

// holdsOurs says whether an address in the estate's network is held by the
// estate: booked by it and free, or attached to something of it.
func (r *reader) holdsOurs(ip *ipam.IP, known map[string]bool) bool {
	if ip.Resource == nil || ip.Resource.ID == "" {
		return r.marked(ip.Tags)
	}
	return known[ip.Resource.ID]
}

// findOrphans looks for interfaces whose server is gone. They are rare, keep the
// private network from being deleted and are in no server's listing: so they
// are asked for only when IPAM shows an interface that no server has.
func (c *Cloud) findOrphans(ctx context.Context, f *found) error {
	var networks []string
	for _, ip := range f.unexplained() {
		id := f.networkOf(ip)
		ours := slices.ContainsFunc(f.networks, func(n *vpc.PrivateNetwork) bool { return n.ID == id && c.marked(n.Tags) })
		if ip.Resource.Type == ipam.ResourceTypeInstancePrivateNic && ours && !slices.Contains(networks, id) {
			networks = append(networks, id)
		}
	}
	if len(networks) == 0 {
		return nil
	}
	all, err := across(ctx, c, c.all(),
		func(there *resources.Client, ctx context.Context, _ []string) ([]*resources.ListedNIC, error) {
			return there.ListInterfaces(ctx, networks)
		})
	if err != nil {
		return err
	}
	attached := f.things()
	for _, n := range all {
		if !attached[n.ID] && c.marked(n.Tags) {
			f.orphans = append(f.orphans, n)
		}
	}
	return nil
}

// unexplained are the addresses that something has which no listing shows.
func (f *found) unexplained() (out []*ipam.IP) {
	known := f.things()
	for _, ip := range f.addresses {
		if ip.Resource != nil && ip.Resource.ID != "" && !known[ip.Resource.ID] {
			out = append(out, ip)
		}
	}
	return out
}

// things are the IDs of what can hold an address: servers and their interfaces, load
// balancers, networks of gateways and databases.
func (f *found) things() map[string]bool {
	known := f.unreadHolders()
	for _, s := range withOthers(f, f.servers) {
		known[s.ID] = true // public addresses
		for _, n := range s.PrivateNics {
			known[n.ID] = true
		}
	}
	for _, n := range f.metalNetworks {
		known[n.ID] = true
	}
	for _, b := range f.balancers {
		known[b.ID] = true
	}
	for _, n := range f.attached {
		known[n.ID] = true
	}
	for _, g := range f.allGateways {
		if slices.Contains(f.gateways, g) {
			continue // its networks were listed later, when it may have been gone
		}
		for _, n := range g.GatewayNetworks {
			known[n.ID] = true
		}
	}
	for _, d := range f.databases {
		known[d.ID] = true
	}
	return known
}
