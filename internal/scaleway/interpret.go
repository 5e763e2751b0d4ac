package scaleway

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"sort"
	"strings"
	"time"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
)

// reader turns listings into items. Things are claimed kind by kind, so that a
// reference always points to something that was claimed before.
type reader struct {
	*Cloud
	f    *found
	inv  *Inventory
	refs refs
}

func (c *Cloud) interpret(f *found) *Inventory {
	f.discard(c.partial.result())
	inv := &Inventory{estate: c.estate.Name, file: c.estate, keys: f.keys, LeftOut: f.leftOut,
		DumpedEngine:   f.dumpedEngine,
		KeysUnreadable: f.noKeys || f.leftOut[SSHKeys] != nil,
		snapshots:      f.snapshots,
		parents:        map[string]string{}, holders: map[netip.Addr]string{}, squatters: map[string]string{},
		gone: f.gone, listings: f}
	if f.noKeys {
		inv.Warnings = append(inv.Warnings, "the API key may not read the project's SSH keys; bastide assumes that admin.sshKeys are registered")
		inv.Unread = append(inv.Unread, "the project's SSH keys")
	}
	r := &reader{c, f, inv, refs{}}
	r.unread()
	r.findUntagged()
	for _, k := range blueprint.Kinds() {
		if claim := handlers[k.Kind].claim; claim != nil {
			claim(r)
		}
	}
	r.expiry()
	r.points()
	r.leftovers()
	inv.Items = slices.DeleteFunc(inv.Items, func(it Item) bool { return f.leftOut.OfKind(it.Kind) != nil })
	r.resolve()
	r.attachCopies()
	r.volumeKeys()
	r.strangers()
	return inv
}

// claim adds a thing if it carries the estate's mark, for the step that its tags name.
func (r *reader) claim(tags []string, created *time.Time, it Item) {
	if r.marked(tags) {
		it.Step, it.Created = stepOf(tags), orZero(created)
		r.add(it)
	}
}

// add adds a thing of the estate.
func (r *reader) add(it Item) {
	it.Kind = it.Spec.Kind()
	if it.Status == "" {
		it.Status = present
	}
	if it.Step != "" {
		r.refs[it.CloudID] = it.Step
	}
	r.inv.Items = append(r.inv.Items, it)
}

// stepOf reads the step that tags claim.
func stepOf(tags []string) string { return tagged(tags, blueprint.TagStep) }

func (r *reader) vpcs() {
	r.inv.sharedVPC = r.estate.Network.VPC
	for _, v := range r.f.vpcs {
		if v.ID == r.estate.Network.VPC { // whatever tags it has
			continue
		}
		r.claim(v.Tags, v.CreatedAt, Item{Name: v.Name, CloudID: v.ID, Settled: true, Spec: blueprint.VPC{Name: v.Name}})
	}
}

func (r *reader) networks() {
	for _, v := range r.f.networks {
		if r.marked(v.Tags) && slices.Contains(v.Tags, tagSharedVPC) {
			r.inv.sharedVPC = v.VpcID
		}
		if r.marked(v.Tags) && slices.Contains(v.Tags, tagImporting) {
			r.inv.Importing = true
		}
		r.claim(v.Tags, v.CreatedAt, Item{Name: v.Name, CloudID: v.ID, Settled: true, Spec: r.refs.networkSpec(v)})
		if other := tagged(v.Tags, blueprint.TagEstate); other != "" && !r.marked(v.Tags) && tagged(v.Tags, TagProbe) == "" {
			r.inv.Others = append(r.inv.Others, other)
		}
	}
}

func (r *reader) gatewayIPs() {
	for _, v := range r.f.gatewayIPs {
		addr, _ := netip.AddrFromSlice(v.Address)
		r.claim(v.Tags, v.CreatedAt, Item{Name: addr.Unmap().String(), CloudID: v.ID, Zone: string(v.Zone), Settled: true,
			Spec: blueprint.GatewayIP{Zone: string(v.Zone), Address: addr.Unmap()}})
	}
}

func (r *reader) gateways() {
	for _, g := range r.f.gateways {
		it := Item{Step: stepOf(g.Tags), Name: g.Name, CloudID: g.ID, Zone: string(g.Zone), Status: string(g.Status),
			Settled: g.Status == vpcgw.GatewayStatusRunning, Created: orZero(g.CreatedAt), Spec: r.refs.gatewaySpec(g)}
		it.Changed = orZero(g.UpdatedAt)
		it.applied = appliedRanges(g.Tags)
		if r.estate.Admin.AdmitCaller && it.applied != "" {
			r.inv.noteAdmitted(missingFrom(shutRanges, bastionRanges(g)))
		}
		switch g.Status {
		case vpcgw.GatewayStatusLocked, vpcgw.GatewayStatusStopped: // a gateway looks failed for a moment while it gets another type
			it.Broken = fmt.Sprintf("Scaleway says that it is %s", g.Status)
		}
		r.add(it)
	}
}

func (r *reader) addresses() {
	for _, ip := range r.f.addresses {
		if r.f.networkOf(ip) == "" {
			continue // a public one: the product that it is for has it too
		}
		r.claim(ip.Tags, ip.CreatedAt, Item{Name: addressOf(ip).String(), CloudID: ip.ID, Settled: true,
			Spec: blueprint.Address{Network: r.refs.step(r.f.networkOf(ip)), Address: addressOf(ip)}})
	}
}

func (r *reader) gatewayNetworks() {
	for _, n := range r.f.attached {
		gateway := r.refs[n.GatewayID]
		_, name, _ := strings.Cut(gateway, "/")
		it := Item{Name: name, CloudID: n.ID, Zone: string(n.Zone), Status: string(n.Status), on: n.GatewayID,
			Settled: n.Status == vpcgw.GatewayNetworkStatusReady, Created: orZero(n.CreatedAt),
			Spec: blueprint.GatewayNetwork{Gateway: r.refs.step(n.GatewayID), Network: r.refs.step(n.PrivateNetworkID),
				Address: r.refs.step(n.IpamIPID), NAT: n.MasqueradeEnabled, DefaultRoute: n.PushDefaultRoute}}
		if _, ours := r.refs[n.PrivateNetworkID]; !ours || name == "" {
			r.stranger(fmt.Sprintf("the private network %s", n.PrivateNetworkID),
				fmt.Sprintf("it is attached to the estate's gateway %s", cmp.Or(name, n.GatewayID)))
			continue
		}
		it.Step = blueprint.ID(blueprint.KindGatewayNetwork, name)
		r.add(it)
	}
}

// networkOf is the ID of the network that a booking lies in. IPAM names the
// network's subnet.
func (f *found) networkOf(ip *ipam.IP) string {
	if ip.Source == nil {
		return ""
	}
	if ip.Source.PrivateNetworkID != nil {
		return *ip.Source.PrivateNetworkID
	}
	if ip.Source.SubnetID == nil {
		return ""
	}
	for _, n := range f.networks {
		for _, s := range n.Subnets {
			if s != nil && s.ID == *ip.Source.SubnetID {
				return n.ID
			}
		}
	}
	return *ip.Source.SubnetID
}

func (r *reader) volumes() {
	for _, v := range r.f.volumes {
		if !r.marked(v.Tags) || byDriver(v.Name, v.Tags, claimName) || v.Status == block.VolumeStatusDeleting ||
			v.Status == block.VolumeStatusDeleted {
			continue
		}
		j := resources.VolumeVerdict(v)
		r.claim(v.Tags, v.CreatedAt, Item{Name: v.Name, CloudID: v.ID, Zone: string(v.Zone), Status: string(v.Status), Settled: j.Done,
			Broken: j.Failed, Spec: r.refs.volumeSpec(v), on: resources.ServerOf(v), aside: asideOf(v)})
		r.inv.parents[v.ID] = orZero(v.ParentSnapshotID)
	}
}

// servers brings each server with its power and its interface.
func (r *reader) servers() {
	for _, s := range r.f.servers {
		if !r.marked(s.Tags) {
			continue
		}
		step := stepOf(s.Tags)
		_, name, _ := strings.Cut(step, "/")
		it := Item{Step: step, Name: s.Name, CloudID: s.ID, Zone: string(s.Zone), Status: string(s.State), Settled: true,
			Created: orZero(s.CreationDate), Spec: r.refs.serverSpec(s)}
		r.add(it)
		for _, n := range s.PrivateNics {
			r.nic(n, s, name)
		}
		power := Item{Kind: blueprint.KindPower, Name: s.Name, CloudID: s.ID, Zone: string(s.Zone), Status: string(s.State),
			Created: it.Created, on: s.ID}
		if name != "" {
			power.Step = blueprint.ID(blueprint.KindPower, name)
		}
		var spec blueprint.Power
		spec, power.Settled, power.Broken = r.refs.powerSpec(s)
		power.Spec = spec
		r.inv.Items = append(r.inv.Items, power) // not add: the ID is the server's
	}
	for _, n := range r.f.orphans {
		r.add(Item{Name: n.MacAddress, CloudID: n.ID, Zone: string(n.Zone), Status: string(n.Status), Settled: true,
			Created: orZero(n.CreatedAt), Spec: blueprint.PrivateNIC{Server: r.refs.step(n.ServerID), Network: r.refs.step(n.PrivateNetworkID)}})
	}
}

func (r *reader) nic(n *instance.PrivateNIC, s *instance.Server, name string) {
	v := nicVerdict(n)
	it := Item{Name: s.Name, CloudID: n.ID, Zone: string(n.Zone), Status: string(n.State), Settled: v.Done, Broken: v.Failed,
		Created: orZero(n.CreationDate), Spec: r.refs.nicSpec(n, s.ID), on: s.ID}
	if it.Zone == "" {
		it.Zone = string(s.Zone)
	}
	if _, ours := r.refs[n.PrivateNetworkID]; ours && name != "" {
		it.Step = blueprint.ID(blueprint.KindPrivateNIC, name)
		if i := slices.IndexFunc(r.f.nicGroups, func(g NICGroup) bool { return g.nic == n.ID }); i >= 0 {
			it.group = r.f.nicGroups[i]
		}
	}
	r.add(it)
}

func (r *reader) balancers() {
	for _, b := range r.f.balancers {
		if slices.Contains(b.Tags, tagCloudController) {
			continue // the cluster's, whatever mark its controller was told to add
		}
		v := resources.BalancerVerdict(b)
		step := stepOf(b.Tags)
		_, name, _ := strings.Cut(step, "/")
		r.add(Item{Step: step, Name: b.Name, CloudID: b.ID, Zone: string(b.Zone), Status: string(b.Status), Settled: v.Done, Broken: v.Failed,
			Created: orZero(b.CreatedAt), Spec: r.balancerSpec(b)})
		if name == "" || b.Status == lb.LBStatusToDelete || b.Status == lb.LBStatusDeleting {
			continue
		}
		r.balancing(b, name)
	}
}

// balancing reads what belongs to a load balancer. What is not ours is
// shown as a stray: the estate's load balancer answers for it.
func (r *reader) balancing(b *lb.LB, name string) {
	for _, a := range r.f.attachments[b.ID] {
		if _, ours := r.refs[a.PrivateNetworkID]; !ours {
			r.stranger(fmt.Sprintf("the private network %s", a.PrivateNetworkID),
				fmt.Sprintf("it is attached to the estate's load balancer %s", b.Name))
			continue
		}
		v := attachmentVerdict(a)
		r.add(Item{Step: blueprint.ID(blueprint.KindLBAttachment, name), Name: name, CloudID: attachmentID(b.ID, a.PrivateNetworkID),
			Zone: string(b.Zone), Status: string(a.Status), Settled: v.Done, Broken: v.Failed, Created: orZero(a.CreatedAt),
			Spec: r.refs.attachmentSpec(a, b.ID), on: b.ID})
	}
	backends, frontends := r.f.backends[b.ID], r.f.frontends[b.ID]
	stepOfBackend, stepOfFrontend := map[*lb.Backend]string{}, map[*lb.Frontend]string{}
	for port, name := range map[int]string{blueprint.APIPort: name, blueprint.TrustPort: blueprint.TrustName(name)} {
		if x, ok := named(backends, name, port, aboutBackend); ok {
			stepOfBackend[x] = blueprint.ID(blueprint.KindLBBackend, name)
		}
		if x, ok := named(frontends, name, port, aboutFrontend); ok {
			stepOfFrontend[x] = blueprint.ID(blueprint.KindLBFrontend, name)
		}
	}
	for _, x := range backends {
		if x.Name == blueprint.ClosedName(name) {
			stepOfBackend[x] = blueprint.ID(blueprint.KindLBBackend, x.Name)
		}
		spec := backendSpec(x)
		spec.LoadBalancer = r.refs.step(b.ID)
		r.add(Item{Step: stepOfBackend[x], Name: x.Name, CloudID: x.ID, Zone: string(b.Zone), Settled: true, Created: orZero(x.CreatedAt),
			Spec: spec, on: b.ID})
	}
	for _, x := range frontends {
		spec := blueprint.LBFrontend{LoadBalancer: r.refs.step(b.ID), Name: x.Name, Port: int(x.InboundPort), Idle: orZero(x.TimeoutClient)}
		spec.Denied = fenceIn(r.f.acls[x.ID])
		if isPublicAPI(r.Cloud, b) {
			spec.Rules = accessRules(r.f.acls[x.ID]...)
		}
		if x.Backend != nil {
			spec.Backend = r.refs.step(x.Backend.ID)
		}
		r.add(Item{Step: stepOfFrontend[x], Name: x.Name, CloudID: x.ID, Zone: string(b.Zone), Settled: true, Created: orZero(x.CreatedAt),
			Spec: spec, on: b.ID})
	}
}

// resolve gives a step to the oldest of those that claim it, or else to the one in use.
func (r *reader) resolve() {
	oldest := map[string]int{}
	for i, it := range r.inv.Items {
		if it.Step == "" {
			continue
		}
		j, taken := oldest[it.Step]
		if !taken || before(it, r.inv.Items[j]) {
			oldest[it.Step] = i
		}
	}
	for i := range r.inv.Items {
		it := &r.inv.Items[i]
		it.Second = it.Step != "" && oldest[it.Step] != i
	}
	sort.SliceStable(r.inv.Items, func(i, j int) bool { return r.inv.Items[i].Kind.Before(r.inv.Items[j].Kind) })
}
