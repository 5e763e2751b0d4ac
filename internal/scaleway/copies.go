package scaleway

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/metalboot"
	"bastide/internal/scaleway/resources"
)

// A copy is a resource that can hold data, and has the tags of a step for which another one is in use. Scaleway copies
// the tags of a database to each clone and upgrade, and people copy those of the rest. Copies are no Items of the
// inventory, so nothing uses or deletes them.

// tagCopy replaces the tags by which a copy could be taken for the original.
const tagCopy = "bastide:copy"

// doubt says why no resource can be chosen for a step, and how a person chooses.
type doubt struct {
	why string
	fix advice.Advice
}

// copies are those of an estate, with the steps for which it is unclear which is the original.
type copies struct {
	items  []Item
	doubts map[string]doubt
}

// setCopiesAside takes the copies of servers, volumes and secrets out of the listings.
func (f *found) setCopiesAside(c *Cloud) {
	f.servers = withoutCopies(c, f, f.servers, func(s *instance.Server) claimant {
		return claimant{use: f.useOfServer(c, s), Item: Item{Name: s.Name, CloudID: s.ID, Zone: string(s.Zone), tags: s.Tags,
			Spec: refs{}.serverSpec(s)}}
	})
	f.volumes = withoutCopies(c, f, f.volumes, func(v *block.Volume) claimant {
		return claimant{use: f.useOfVolume(c, v), source: orZero(v.ParentSnapshotID),
			Item: Item{Name: v.Name, CloudID: v.ID, Zone: string(v.Zone), tags: v.Tags, Spec: refs{}.volumeSpec(v)}}
	})
	f.metal = withoutCopies(c, f, f.metal, func(s *metalFound) claimant { return f.metalClaimant(c, s) })
	f.secrets = withoutCopies(c, f, f.secrets, func(s *secret.Secret) claimant {
		it := claimant{use: usedBefore,
			Item: Item{Name: s.Path + "/" + s.Name, CloudID: s.ID, tags: s.Tags, Spec: blueprint.Secret{Name: s.Name}}}
		if _, place := c.placeOf(s); place == stepOf(s.Tags) { // applications read it there
			it.use = inUse
		}
		return it
	})
}

// use ranks the resources that claim one step.
type use int

const (
	displaced use = iota // its place is taken by one without the tags
	neverUsed
	usedBefore
	inUse
)

// claimant is a resource that may claim a step.
type claimant struct {
	Item
	use    use
	source string // what it was made from, such as a snapshot
}

// repeats reports whether a resource provably has nothing that the other lacks, as after a lost answer to its creation.
func (c claimant) repeats(other claimant) bool {
	return c.use == neverUsed && c.source != "" && c.source == other.source
}

func (f *found) useOfServer(c *Cloud, s *instance.Server) use {
	node := nodeOf(stepOf(s.Tags))
	hasAddress := func(s *instance.Server) bool {
		return slices.ContainsFunc(f.addresses, func(ip *ipam.IP) bool {
			holds := func(n *instance.PrivateNIC) bool { return n.ID == orZero(ip.Resource).ID }
			return c.marked(ip.Tags) && nodeOf(stepOf(ip.Tags)) == node && slices.ContainsFunc(s.PrivateNics, holds)
		}) || slices.ContainsFunc(f.publicIPs, func(ip *instance.IP) bool {
			return c.marked(ip.Tags) && nodeOf(stepOf(ip.Tags)) == node && orZero(ip.Server).ID == s.ID
		})
	}
	switch {
	case hasAddress(s):
		return inUse
	case slices.ContainsFunc(withOthers[*instance.Server](f, nil), hasAddress):
		return displaced
	}
	return usedBefore
}

func (f *found) metalClaimant(c *Cloud, s *metalFound) claimant {
	it := claimant{Item: itemOf(s), use: usedBefore, source: "an order"}
	it.Spec = blueprint.MetalServer{Name: s.Name, Zone: it.Zone, Type: s.OfferName, Billing: s.billing}
	switch {
	case s.Status == baremetal.ServerStatusDeleting || s.Status == baremetal.ServerStatusOutOfStock:
		it.tags = nil // it claims no step
	case f.isNodeAt(c, s):
		it.use = inUse
	case metalboot.DiskNote(s.Server).Blank:
		it.use = neverUsed
	}
	return it
}

// isNodeAt reports whether a server has its node's private address, or the public one that the firewalls admit.
func (f *found) isNodeAt(c *Cloud, s *metalFound) bool {
	owners := f.interfaceOwners()
	admits := func(r *instance.SecurityGroupRule) bool {
		from, _ := prefix(r.IPRange)
		return from.IsSingleIP() && from.Addr() == metalAddress(s.Server)
	}
	return slices.ContainsFunc(f.addresses, func(ip *ipam.IP) bool {
		return c.marked(ip.Tags) && nodeOf(stepOf(ip.Tags)) == nodeOf(stepOf(s.Tags)) &&
			owners[orZero(ip.Resource).ID] == s.ID
	}) || slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(f.rules))...), admits)
}

func (f *found) useOfVolume(c *Cloud, v *block.Volume) use {
	on := resources.ServerOf(v)
	ofNode := func(s *instance.Server) bool { return s.ID == on && c.ours(s.Tags, serverStep(nodeOf(stepOf(v.Tags)))) }
	bootsFromUntagged := func(s *instance.Server) bool {
		boot := orZero(s.Volumes["0"]).ID
		return c.ours(s.Tags, serverStep(nodeOf(stepOf(v.Tags)))) && boot != "" &&
			!slices.ContainsFunc(f.volumes, func(tagged *block.Volume) bool { return tagged.ID == boot })
	}
	switch {
	case slices.ContainsFunc(f.servers, ofNode):
		return inUse
	case on != "" || v.LastDetachedAt != nil:
		return usedBefore
	case isSystem(v) && slices.ContainsFunc(f.servers, bootsFromUntagged):
		return displaced
	}
	return neverUsed
}

// withoutCopies returns a listing with only the resource in use for each step, and notes the others in f. The listing
// has the oldest first.
func withoutCopies[T any](c *Cloud, f *found, all []T, describe func(T) claimant) []T {
	steps := map[string][]claimant{}
	ids := make([]string, len(all))
	for i, resource := range all {
		it := describe(resource)
		ids[i] = it.CloudID
		it.Kind = it.Spec.Kind()
		it.Step = stepOf(it.tags)
		if c.marked(it.tags) && it.Step != "" && !strings.HasSuffix(it.Step, rescueSuffix) {
			steps[it.Step] = append(steps[it.Step], it)
		}
	}

	aside := map[string]bool{}
	for _, step := range slices.Sorted(maps.Keys(steps)) {
		for _, it := range f.copiesAmong(c, steps[step]) {
			aside[it.CloudID] = true
			it.todo = it.copyLine(c, "")
			f.copies.items = append(f.copies.items, it.Item)
		}
	}

	var rest []T
	for i, resource := range all {
		if !aside[ids[i]] {
			rest = append(rest, resource)
		}
	}
	return rest
}

// copiesAmong returns those claimants of a step that are not in use. If that is unclear, it returns all.
func (f *found) copiesAmong(c *Cloud, all []claimant) []claimant {
	slices.SortStableFunc(all, func(a, b claimant) int { return cmp.Compare(b.use, a.use) })
	first := all[0]
	if first.use == displaced {
		return all
	}
	others := slices.DeleteFunc(slices.Clone(all[1:]), func(it claimant) bool { return it.repeats(first) })
	if len(others) == 0 || others[0].use < first.use || first.use == neverUsed {
		return others
	}

	var names, commands []string
	for _, it := range all {
		names = append(names, called(string(it.Kind), it.Name, it.CloudID, it.Zone))
		commands = append(commands, "`"+retagger{c}.untagCommand(it.Item).String()+"`")
	}
	f.copies.doubts[first.Step] = doubt{
		why: "nothing tells which of those with its tags is the estate's: " + strings.Join(names, "; "),
		fix: advice.Sayf("remove the tags from all but the right one, with %s; then run the command again",
			strings.Join(commands, " or "))}
	return all
}

// spareCopy describes a copy that a person is expected to delete. It is empty for all others.
type spareCopy struct {
	what   string
	remove string // the command that deletes it
}

// copyLine is what plan and status say about a copy.
func (it Item) copyLine(c *Cloud, more string) string {
	return fmt.Sprintf("the %s has the tags of %s, but bastide neither uses nor deletes it; it costs %s euros a month%s; "+
		"`%s` makes bastide forget it", called(string(it.Kind), it.Name, it.CloudID, it.Zone), it.Step,
		price.Monthly(it.Spec).Euros(2), more, retagger{c}.untagCommand(it))
}

// tagsOfCopy are a resource's tags without those that make it the estate's. The rest may be needed to open it.
func tagsOfCopy(tags []string) []string {
	return withTags(slices.DeleteFunc(slices.Clone(tags), func(tag string) bool {
		return strings.HasPrefix(tag, blueprint.TagEstate) || strings.HasPrefix(tag, blueprint.TagStep) ||
			strings.HasPrefix(tag, tagLeftBy)
	}), tagCopy)
}

// retagger changes the tags of resources that exist, or tells a person how to.
type retagger struct{ *Cloud }

func (c retagger) untagCommand(it Item) advice.Command {
	return c.retagCommand(it, tagsOfCopy(it.tags))
}

// retagCommand is how a person gives a resource these tags. Scaleway replaces all tags at once.
func (c retagger) retagCommand(it Item, tags []string) advice.Command {
	place := "region=" + string(c.Region)
	if it.Zone != "" {
		place = "zone=" + it.Zone
	}
	command := advice.Command{"scw"}.With(scwResources[it.Kind]...).With("update", it.CloudID, place)
	for i, tag := range tags {
		command = command.With(fmt.Sprintf("tags.%d=%s", i, tag))
	}
	return command
}

// scwResources are the words of scw for the kinds that have tags.
var scwResources = map[blueprint.Kind][]string{
	blueprint.KindServer: {"instance", "server"}, blueprint.KindVolume: {"block", "volume"},
	blueprint.KindPostgres: {"rdb", "instance"}, blueprint.KindSecret: {"secret", "secret"},
	blueprint.KindVPC: {"vpc", "vpc"}, blueprint.KindPrivateNetwork: {"vpc", "private-network"},
	blueprint.KindGateway: {"vpc-gw", "gateway"}, blueprint.KindGatewayIP: {"vpc-gw", "ip"},
	blueprint.KindAddress: {"ipam", "ip"}, blueprint.KindPublicIP: {"instance", "ip"},
	blueprint.KindLoadBalancer: {"lb", "lb"}, blueprint.KindEdgeIP: {"lb", "ip"},
	blueprint.KindSecurityGroup: {"instance", "security-group"}, blueprint.KindMetalServer: {"baremetal", "server"},
	blueprint.KindPlacementGroup: {"instance", "placement-group"},
}

// attachCopies gives each item its copies.
func (r *reader) attachCopies() {
	r.inv.copies = r.f.copies
	for _, dup := range r.f.copies.items {
		for i, it := range r.inv.Items {
			if it.Step == dup.Step && !it.Second {
				r.inv.Items[i].copies = append(it.copies, dup)
			}
		}
	}
}

// untagCopies comes before the end of a resource. Afterwards, a copy would be the only one with its tags.
func (c retagger) untagCopies(ctx context.Context, original Item) error {
	_, copies := splitHolders(original.copies)
	for _, it := range copies {
		if err := (retagger{c.in(scw.Zone(it.Zone))}).untag(ctx, it); err != nil && !api.NotFound(err) {
			return c.Failed("could not remove the estate's tags from the copy "+it.Name+" ("+it.CloudID+")", err)
		}
	}
	return nil
}

func (c retagger) untag(ctx context.Context, it Item) error {
	tags := tagsOfLeftCopy(c.Cloud, it)
	if it.Kind == blueprint.KindVolume {
		return c.retagVolume(ctx, &block.Volume{ID: it.CloudID, Name: it.Name, Zone: c.Zone}, nil, tags)
	}

	with := scw.WithContext(ctx)
	return c.Steady(ctx, resources.ForPostgres, func(context.Context) error {
		switch it.Kind {
		case blueprint.KindServer:
			return errOf(c.instances.UpdateServer(
				&instance.UpdateServerRequest{Zone: c.Zone, ServerID: it.CloudID, Tags: &tags}, with))
		case blueprint.KindMetalServer:
			return errOf(c.metal.UpdateServer(
				&baremetal.UpdateServerRequest{Zone: c.Zone, ServerID: it.CloudID, Tags: &tags}, with))
		case blueprint.KindPostgres:
			return errOf(c.databases.UpdateInstance(
				&rdb.UpdateInstanceRequest{Region: c.Region, InstanceID: it.CloudID, Tags: &tags}, with))
		default:
			return errOf(c.secrets.UpdateSecret(
				&secret.UpdateSecretRequest{Region: c.Region, SecretID: it.CloudID, Tags: &tags}, with))
		}
	})
}

// keptCopies lists the copies as a teardown names them.
func keptCopies(copies []Item) (out []Kept) {
	for _, it := range copies {
		it.Copy = true
		what := cmp.Or(it.spare.what, "a copy of "+it.Step)
		out = append(out, Kept{Item: it, Why: "it is " + what + ", and may have data of its own", With: it.spare.remove})
	}
	return out
}

// planned narrows a listing to the resource that the plan has seen, so that a step never changes a copy of it.
func planned[T any](
	j job, list func(context.Context, []string) ([]T, error), id func(T) string,
) func(context.Context, []string) ([]T, error) {
	return func(ctx context.Context, tags []string) ([]T, error) {
		all, err := list(ctx, tags)
		seen, _ := j.known.Get(j.step.ID)
		if i := slices.IndexFunc(all, func(v T) bool { return id(v) == seen.CloudID }); i >= 0 {
			return all[i : i+1], err
		}
		return all, err
	}
}
