package scaleway

import (
	"context"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// One update replaces all tags of a resource. So before a step counts as missing, bastide follows the attachments of
// what is known to be the estate's. What it finds is neither used nor deleted until a person gives the tags back.

// untagged is a resource that lacks the tags of the step for which it seems to stand.
type untagged struct {
	Item          // a group has no Step, because only the graph knows its name
	member string // of a group: the step of a server in it
	clue   string // completes "it …"
}

// listOurs returns the estate's part of a listing, and notes the rest in f.
func listOurs[T any](
	ctx context.Context, c *Cloud, f *found, list func(context.Context, []string) ([]T, error),
) ([]T, error) {
	all, err := list(ctx, nil)
	if err != nil {
		return nil, err
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	var ours []T
	for _, entry := range all {
		if c.marked(itemOf(entry).tags) {
			ours = append(ours, entry)
		} else {
			f.others = append(f.others, entry)
		}
	}
	return ours, nil
}

// withOthers is a whole listing again.
func withOthers[T any](f *found, ours []T) []T {
	all := slices.Clone(ours)
	for _, entry := range f.others {
		if v, is := entry.(T); is {
			all = append(all, v)
		}
	}
	return all
}

// itemOf has what is needed to name an entry of a listing, and to change its tags.
func itemOf(entry any) Item {
	var it Item
	switch v := entry.(type) {
	case *instance.IP:
		return Item{Kind: blueprint.KindPublicIP, Name: v.Address.String(), CloudID: v.ID, Zone: string(v.Zone), tags: v.Tags}
	case *metalFound:
		return Item{Kind: blueprint.KindMetalServer, Name: v.Name, CloudID: v.ID, Zone: string(v.Zone),
			Status: string(v.Status), tags: v.Tags}
	case *instance.Server:
		it.Zone = string(v.Zone)
	case *instance.SecurityGroup:
		it.Zone = string(v.Zone)
	case *instance.PlacementGroup:
		it.Zone = string(v.Zone)
	case *vpcgw.IP:
		it.Zone = string(v.Zone)
	case *lb.IP:
		it.Zone = string(v.Zone)
	case *block.Volume:
		it.Zone = string(v.Zone)
		it.Status = string(v.Status)
	case *vpcgw.Gateway:
		it.Zone = string(v.Zone)
		it.Status = string(v.Status)
	case *lb.LB:
		it.Zone = string(v.Zone)
		it.Status = string(v.Status)
		it.Spec = blueprint.LoadBalancer{Description: v.Description}
	}
	kind, name, id, tags := identify(entry)
	it.Kind = kind
	it.Name = name
	it.CloudID = id
	it.tags = orZero(tags)
	return it
}

// search finds the resources that have lost their tags.
type search struct {
	*Cloud
	f       *found
	steps   map[string]string // ID -> step, by its tags or by a clue
	claimed map[string]bool   // the steps that some tags name
	free    map[string]Item   // ID -> what could stand for a step
	owners  map[string]string // ID of an interface -> ID of its server or gateway
	found   []untagged
}

// findUntagged notes what has lost its tags. References to it count as references to its step.
func (r *reader) findUntagged() {
	s := &search{Cloud: r.Cloud, f: r.f, steps: map[string]string{}, claimed: map[string]bool{},
		free: map[string]Item{}, owners: r.f.interfaceOwners()}
	s.sort()
	s.follow()
	s.recognize()
	s.follow()
	s.groups()

	r.inv.untagged = s.found
	r.inv.cloud = r.Cloud
	for _, u := range s.found {
		if u.Step != "" {
			r.refs[u.CloudID] = u.Step
		}
	}
}

// sort tells the resources that have a step from those that could get one.
func (s *search) sort() {
	f := s.f
	private := slices.DeleteFunc(slices.Clone(f.addresses), func(ip *ipam.IP) bool {
		return f.networkOf(ip) == "" || ip.IsIPv6 || slices.Contains(f.lostAddresses, ip)
	})
	for _, listing := range [][]any{f.others, asAny(f.vpcs), asAny(f.networks), asAny(f.gatewayIPs),
		asAny(f.allGateways), asAny(private), asAny(f.publicIPs), asAny(f.groups), asAny(f.placements),
		asAny(f.volumes), asAny(f.servers), asAny(f.metal), asAny(f.balancers), asAny(f.edgeIPs)} {
		for _, entry := range listing {
			it := itemOf(entry)
			if step := stepOf(it.tags); s.marked(it.tags) && step != "" {
				s.steps[it.CloudID] = step
				s.claimed[step] = true
			} else if s.mayBeOurs(it) {
				s.free[it.CloudID] = it
			}
		}
	}
	for step := range f.copies.doubts {
		s.claimed[step] = true
	}
}

func asAny[T any](all []T) (out []any) {
	for _, entry := range all {
		out = append(out, entry)
	}
	return out
}

// mayBeOurs reports whether nothing says that a resource without a step is something else.
func (s *search) mayBeOurs(it Item) bool {
	return (s.marked(it.tags) || !ofSomeEstate(it.tags)) && !api.Leaving(it.Status) &&
		!slices.Contains(it.tags, tagCopy) && !slices.Contains(it.tags, tagCloudController) &&
		tagged(it.tags, blueprint.TagAside) == "" && !byDriver(it.Name, it.tags, claimName)
}

// suspect notes that a resource seems to stand for the step of its kind that has this name.
func (s *search) suspect(id, name, clue string) {
	it, free := s.free[id]
	it.Step = blueprint.ID(it.Kind, name)
	noted := slices.ContainsFunc(s.found, func(u untagged) bool { return u.CloudID == id && u.Step == it.Step })
	if free && name != "" && !s.claimed[it.Step] && !noted {
		s.found = append(s.found, untagged{Item: it, clue: clue})
		s.steps[id] = it.Step
	}
}

// nameOf is the name that a known resource shares with those that are attached to it.
func (s *search) nameOf(id string) string {
	if node := nodeOf(s.steps[id]); node != "" {
		return node
	}
	_, name, _ := strings.Cut(s.steps[id], "/")
	return name
}

// isUntagged reports whether an ID is of such a resource, or of its interface.
func (r *reader) isUntagged(id string) bool {
	return len(r.inv.untagged) > 0 && slices.ContainsFunc(r.inv.untagged, func(u untagged) bool {
		return u.CloudID == id || u.CloudID == r.f.interfaceOwners()[id]
	})
}

// interfaceOwners maps the IDs by which IPAM knows servers and gateways to their own.
func (f *found) interfaceOwners() map[string]string {
	owners := map[string]string{}
	for _, s := range withOthers(f, f.servers) {
		for _, n := range s.PrivateNics {
			owners[n.ID] = s.ID
		}
	}
	for _, n := range f.metalNetworks {
		owners[n.ID] = n.ServerID
	}
	for _, g := range f.allGateways {
		for _, n := range g.GatewayNetworks {
			owners[n.ID] = g.ID
		}
	}
	return owners
}

// sharesVPC reports whether a network is in a VPC of others.
func (s *search) sharesVPC(n *vpc.PrivateNetwork) bool {
	return s.estate.Network.VPC != "" || slices.Contains(n.Tags, tagSharedVPC)
}

// isDetached reports whether a volume has had a server, and has none. A copy from a snapshot has never had one.
func isDetached(v *block.Volume) bool { return v.LastDetachedAt != nil && resources.ServerOf(v) == "" }
