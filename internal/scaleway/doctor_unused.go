package scaleway

import (
	"fmt"
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
)

// unused asks for what costs money or blocks deletions without any use. What
// carries the mark of an estate is that estate's: see unexplained-marks.
var unused = []question{
	{problem.UnusedFlexibleAddresses, []reading{readInstanceIPs}, unusedInstanceIPs},
	{problem.UnusedGatewayAddresses, []reading{readGatewayIPs}, unusedGatewayIPs},
	{problem.UnusedLoadBalancerAddresses, []reading{readBalancerIPs}, unusedBalancerIPs},
	{problem.UnusedPrivateAddresses, []reading{readAddresses}, unusedAddresses},
	{problem.UnusedVolumes, []reading{readVolumes}, unusedVolumes},
	{problem.DisksSetAside, []reading{readEstate}, disksAside},
	{problem.UnusedSnapshots, []reading{readSnapshots, readVolumes}, unusedSnapshots},
	{problem.InterfacesWithoutServer, []reading{readInterfaces, readServers}, lostInterfaces},
	{problem.IdleLoadBalancers, []reading{readBalancers}, idleBalancers},
	{problem.IdleGateways, []reading{readGateways}, idleGateways},
}

// each judges things one by one, and has the findings about those that are wrong.
func each[T any](things []T, of func(T) (bool, problem.Problem)) (out []problem.Problem) {
	for _, v := range things {
		if wrong, f := of(v); wrong {
			out = append(out, f)
		}
	}
	return out
}

func unusedInstanceIPs(p *Premises, _ *blueprint.Graph) []problem.Problem {
	return each(p.instanceIPs, func(v *instance.IP) (bool, problem.Problem) {
		return v.Server == nil && !ofSomeEstate(v.Tags),
			finding(called("flexible address", addressText(v.Address.String(), v.Prefix.String()), v.ID, string(v.Zone)),
				"you pay for it, and it belongs to no server",
				ifNotNeeded(deleteInZone("instance", "ip")(v.ID, string(v.Zone))))
	})
}

// addressText is an address, or the prefix of a family that has only that.
func addressText(address, prefix string) string {
	if address == "" || address == "<nil>" {
		return prefix
	}
	return address
}

func unusedGatewayIPs(p *Premises, _ *blueprint.Graph) []problem.Problem {
	return each(p.gatewayIPs, func(v *vpcgw.IP) (bool, problem.Problem) {
		return orZero(v.GatewayID) == "" && !ofSomeEstate(v.Tags),
			finding(called("gateway address", v.Address.String(), v.ID, string(v.Zone)),
				"you pay for it, and it belongs to no gateway",
				ifNotNeeded(p.cloud.removal(blueprint.KindGatewayIP, v.ID, string(v.Zone))))
	})
}

func unusedBalancerIPs(p *Premises, _ *blueprint.Graph) []problem.Problem {
	return each(p.balancerIPs, func(v *lb.IP) (bool, problem.Problem) {
		return orZero(v.LBID) == "" && !ofSomeEstate(v.Tags) && !p.Used.has(v.ID, v.IPAddress),
			finding(called("load balancer address", v.IPAddress, v.ID, string(v.Zone)),
				"you pay for it, and it belongs to no load balancer",
				p.Used.deletion(ifNotNeeded(p.cloud.removal(blueprint.KindClusterAddress, v.ID, string(v.Zone)))))
	})
}

// unusedAddresses are bookings that nothing has: they keep their private network
// from being deleted. Public addresses are shown by IPAM as well, in a zone.
func unusedAddresses(p *Premises, _ *blueprint.Graph) []problem.Problem {
	return each(p.addresses, func(v *ipam.IP) (bool, problem.Problem) {
		private := v.Source != nil && (v.Source.SubnetID != nil || v.Source.PrivateNetworkID != nil)
		return private && (v.Resource == nil || v.Resource.ID == "") && !ofSomeEstate(v.Tags) && !p.Used.has(v.ID),
			finding(called("private address", addressOf(v).String(), v.ID, ""),
				"it is reserved for nothing, and its network cannot be deleted with it",
				p.Used.deletion(ifNotNeeded(p.cloud.removal(blueprint.KindAddress, v.ID, ""))))
	})
}

func unusedVolumes(p *Premises, _ *blueprint.Graph) []problem.Problem {
	return each(p.volumes, func(v *block.Volume) (bool, problem.Problem) {
		used := len(v.References) > 0 || v.Status == block.VolumeStatusCreating || byDriver(v.Name, v.Tags, claimName) ||
			p.Used.has(v.ID)
		return !used && !ofSomeEstate(v.Tags),
			finding(called("volume", v.Name, v.ID, string(v.Zone)),
				"you pay for it, and no server uses it",
				p.Used.deletion(advice.Sayf("if you do not need its data: %s",
					p.cloud.removal(blueprint.KindVolume, v.ID, string(v.Zone)))))
	})
}

// unusedSnapshots leaves out what the file names: an imported disk never had a
// volume.
func unusedSnapshots(p *Premises, _ *blueprint.Graph) []problem.Problem {
	volumes := map[string]bool{}
	for _, v := range p.volumes {
		volumes[v.ID] = true
	}
	wanted := p.cloud.estate.Talos.Snapshot
	return each(p.snapshots, func(s *block.Snapshot) (bool, problem.Problem) {
		used := len(s.References) > 0 || s.Status == block.SnapshotStatusCreating || byDriver(s.Name, s.Tags, snapshotName) ||
			s.Name == wanted || s.ID == wanted || s.ParentVolume != nil && volumes[s.ParentVolume.ID] || p.Used.has(s.ID)
		return !used && !ofSomeEstate(s.Tags),
			finding(called("snapshot", s.Name, s.ID, string(s.Zone)),
				"you pay for it, its volume is gone, and nothing was created from it",
				p.Used.deletion(advice.Sayf("if you do not need it, also not in another estate's talos.snapshot: %s",
					p.cloud.removal(blueprint.KindClusterSnapshot, s.ID, string(s.Zone)))))
	})
}

// lostInterfaces keep their private network from being deleted and are shown by
// no server.
func lostInterfaces(p *Premises, _ *blueprint.Graph) []problem.Problem {
	servers := map[string]bool{}
	for _, s := range p.servers {
		servers[s.ID] = true
	}
	return each(p.interfaces, func(n *resources.ListedNIC) (bool, problem.Problem) {
		return !servers[n.ServerID] && !ofSomeEstate(n.Tags),
			finding(called("private interface", n.MacAddress, n.ID, string(n.Zone)),
				fmt.Sprintf("its server is gone, and the private network %s cannot be deleted with it", n.PrivateNetworkID),
				advice.Say("remove it in the Scaleway console"))
	})
}

func idleBalancers(p *Premises, _ *blueprint.Graph) []problem.Problem {
	return each(p.balancers, func(b *lb.LB) (bool, problem.Problem) {
		idle := b.BackendCount == 0 && b.FrontendCount == 0 && !p.Used.has(b.ID)
		return idle && !ofSomeEstate(b.Tags) && !slices.Contains(b.Tags, tagCloudController),
			finding(called("load balancer", b.Name, b.ID, string(b.Zone)),
				"you pay for it, and it has neither frontend nor backend",
				p.Used.deletion(ifNotNeeded(p.cloud.removal(blueprint.KindLoadBalancer, b.ID, string(b.Zone)))))
	})
}

func idleGateways(p *Premises, _ *blueprint.Graph) []problem.Problem {
	return each(p.gateways, func(v *vpcgw.Gateway) (bool, problem.Problem) {
		return len(v.GatewayNetworks) == 0 && !ofSomeEstate(v.Tags),
			finding(called("gateway", v.Name, v.ID, string(v.Zone)),
				"you pay for it, and it is in no private network",
				ifNotNeeded(p.cloud.removal(blueprint.KindGateway, v.ID, string(v.Zone))))
	})
}
