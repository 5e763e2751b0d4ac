package scaleway

import (
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	s3tags "github.com/minio/minio-go/v7/pkg/tags"
	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/registry/v1"
	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Tags of an imported private network.
const (
	tagImporting = "bastide:importing"  // some resources still lack their tags, so up would create them again
	tagSharedVPC = "bastide:shared-vpc" // the estate has no VPC of its own
)

// listProject reads all resources of the kinds that can be imported.
func (c *Cloud) listProject(ctx context.Context) ([]Resource, error) {
	f, err := c.find(ctx, c.used()) // it has the whole of some kinds
	if err != nil {
		return nil, err
	}
	home := []scw.Zone{c.Zone}
	lists := []func(context.Context) ([]Resource, error){
		listing(c, home, (*resources.Client).ListVPCs), listing(c, home, (*resources.Client).ListBalancers),
		listing(c, home, (*resources.Client).ListEdgeIPs),
		listing(c, c.used(), (*resources.Client).ListServers), listing(c, c.used(), (*resources.Client).ListVolumes),
		listing(c, c.used(), (*resources.Client).ListSecurityGroups),
		listing(c, c.used(), (*resources.Client).ListPlacementGroups),
	}
	if c.estate.Services.Postgres != nil {
		lists = append(lists, listing(c, home, (*resources.Client).ListPostgres))
	}
	all, err := api.Each(ctx, lists, func(ctx context.Context, list func(context.Context) ([]Resource, error)) ([]Resource, error) {
		return list(ctx)
	})
	buckets := slices.DeleteFunc(f.buckets, func(b *bucket) bool { return b.taken != "" })
	return slices.Concat(resourcesOf(f.networks), resourcesOf(f.allGateways), resourcesOf(f.gatewayIPs),
		resourcesOf(f.addresses),
		slices.Concat(all...), resourcesOf(buckets), resourcesOf(f.namespaces), resourcesOf(f.secrets)), err
}

func listing[T any](
	c *Cloud, zones []scw.Zone, list func(*resources.Client, context.Context, []string) ([]T, error),
) func(context.Context) ([]Resource, error) {
	return func(ctx context.Context) ([]Resource, error) {
		all, err := across(ctx, c, zones, list)
		return resourcesOf(all), err
	}
}

func resourcesOf[T any](entries []T) (out []Resource) {
	for _, entry := range entries {
		out = append(out, resourceOf(entry))
	}
	return out
}

func resourceOf(entry any) Resource {
	kind, name, id, tags := identify(entry)
	return Resource{Kind: kind, Name: name, ID: id, entry: entry, tags: *tags}
}

// namespaceMark finds the tag in the description of a registry namespace.
var namespaceMark = regexp.MustCompile(blueprint.TagEstate + `[^\]]+`)

// identify says what an entry of a listing is, and where its tags are. The ID is empty for other kinds.
func identify(entry any) (kind blueprint.Kind, name, id string, tags *[]string) {
	switch v := entry.(type) {
	case *vpc.VPC:
		return blueprint.KindVPC, v.Name, v.ID, &v.Tags
	case *vpc.PrivateNetwork:
		return blueprint.KindPrivateNetwork, v.Name, v.ID, &v.Tags
	case *vpcgw.IP:
		return blueprint.KindGatewayIP, v.Address.String(), v.ID, &v.Tags
	case *vpcgw.Gateway:
		return blueprint.KindGateway, v.Name, v.ID, &v.Tags
	case *ipam.IP:
		return blueprint.KindAddress, addressOf(v).String(), v.ID, &v.Tags
	case *instance.SecurityGroup:
		return blueprint.KindSecurityGroup, v.Name, v.ID, &v.Tags
	case *instance.PlacementGroup:
		return blueprint.KindPlacementGroup, v.Name, v.ID, &v.Tags
	case *block.Volume:
		return blueprint.KindVolume, v.Name, v.ID, &v.Tags
	case *instance.Server:
		return blueprint.KindServer, v.Name, v.ID, &v.Tags
	case *lb.LB:
		return blueprint.KindLoadBalancer, v.Name, v.ID, &v.Tags
	case *lb.IP:
		return blueprint.KindEdgeIP, v.IPAddress, v.ID, &v.Tags
	case *rdb.Instance:
		return blueprint.KindPostgres, v.Name, v.ID, &v.Tags
	case *secret.Secret:
		return blueprint.KindSecret, strings.TrimPrefix(path.Join(v.Path, v.Name), "/"), v.ID, &v.Tags
	case *registry.Namespace:
		step := blueprint.TagStep + blueprint.ID(blueprint.KindRegistry, v.Name)
		return blueprint.KindRegistry, v.Name, v.ID, new(append(namespaceMark.FindAllString(v.Description, -1), step))
	case *bucket:
		var all []string
		for key, value := range v.marks {
			all = append(all, key+"="+value)
		}
		return blueprint.KindBucket, v.name, v.name, &all
	}
	return "", "", "", nil
}

// Assuming is a view that reads the project as it will be after an import. So the usual code makes the plan.
func (c *Cloud) Assuming(i Import) *Cloud {
	view := *c
	view.Caller, view.assumed = c.Caller.In(c.Zone), map[string]Match{}
	for _, m := range i.Matches {
		view.assumed[m.ID] = m
	}
	view.Listed = func(entry any) {
		kind, _, id, tags := identify(entry)
		if m, ok := view.assumed[id]; ok && m.Kind == kind { // IPAM has public addresses under the same ID
			*tags = m.tags
			if n, ok := entry.(*registry.Namespace); ok {
				n.Description = c.describeNamespace(n.Description)
			}
		}
	}
	return &view
}

// Tag gives a resource the estate's tags and keeps its others. The private network comes first, and says
// that an import runs until EndImport.
func (c *Cloud) Tag(ctx context.Context, m Match) error {
	if m.Kind == blueprint.KindPrivateNetwork {
		m.tags = withTags(m.tags, tagImporting)
	}
	return c.retag(ctx, m)
}

// EndImport waits until the estate has all matches, and then lets other commands work on it.
func (c *Cloud) EndImport(ctx context.Context, i Import) error {
	wait := api.Wait{What: "the imported resources", To: "show their tags", Limit: api.ForVisible}
	if _, err := api.Until(ctx, c.Caller, wait, c.Inventory, func(inv *Inventory) api.Verdict {
		for _, m := range i.Matches {
			if !slices.ContainsFunc(inv.Items, func(it Item) bool { return it.Step == m.Step && it.CloudID == m.ID }) {
				return api.Verdict{Status: "without " + m.Step}
			}
		}
		return api.Verdict{Done: true}
	}); err != nil {
		return err
	}
	return c.retag(ctx, i.Matches[0])
}

func (c *Cloud) retag(ctx context.Context, m Match) error {
	if err := c.Steady(ctx, resources.ForPostgres, func(ctx context.Context) error {
		return c.resources().Repeated(ctx, func(ctx context.Context) error { return c.setTags(ctx, m) })
	}); err != nil {
		return c.Failed(fmt.Sprintf("could not add the estate's tags to the %s %s", m.Kind, m.Resource), err)
	}
	return nil
}

// setTags has all calls with which an import changes resources.
func (c *Cloud) setTags(ctx context.Context, m Match) error {
	with, tags := scw.WithContext(ctx), &m.tags
	switch v := m.entry.(type) {
	case *vpc.VPC:
		return errOf(c.vpc.UpdateVPC(&vpc.UpdateVPCRequest{Region: c.Region, VpcID: v.ID, Tags: tags}, with))
	case *vpc.PrivateNetwork:
		return errOf(c.vpc.UpdatePrivateNetwork(&vpc.UpdatePrivateNetworkRequest{Region: c.Region, PrivateNetworkID: v.ID, Tags: tags}, with))
	case *vpcgw.IP:
		return errOf(c.gateways.UpdateIP(&vpcgw.UpdateIPRequest{Zone: v.Zone, IPID: v.ID, Tags: tags}, with))
	case *vpcgw.Gateway:
		return errOf(c.gateways.UpdateGateway(&vpcgw.UpdateGatewayRequest{Zone: v.Zone, GatewayID: v.ID, Tags: tags}, with))
	case *ipam.IP:
		return errOf(c.ipam.UpdateIP(&ipam.UpdateIPRequest{Region: c.Region, IPID: v.ID, Tags: tags, Reverses: v.Reverses}, with))
	case *instance.SecurityGroup:
		return errOf(c.instances.UpdateSecurityGroup(&instance.UpdateSecurityGroupRequest{Zone: v.Zone, SecurityGroupID: v.ID, Tags: tags,
			InboundDefaultPolicy: v.InboundDefaultPolicy, OutboundDefaultPolicy: v.OutboundDefaultPolicy}, with))
	case *instance.PlacementGroup:
		return errOf(c.instances.UpdatePlacementGroup(&instance.UpdatePlacementGroupRequest{Zone: v.Zone, PlacementGroupID: v.ID, Tags: tags}, with))
	case *block.Volume:
		return errOf(c.blocks.UpdateVolume(&block.UpdateVolumeRequest{Zone: v.Zone, VolumeID: v.ID, Tags: tags}, with))
	case *instance.Server:
		if m.nic != nil { // first, because a later import skips a server that has its tags
			if _, err := c.instances.UpdatePrivateNIC(&instance.UpdatePrivateNICRequest{Zone: v.Zone, ServerID: v.ID, PrivateNicID: m.nic.ID, Tags: &m.nic.Tags}, with); err != nil {
				return err
			}
		}
		return errOf(c.instances.UpdateServer(&instance.UpdateServerRequest{Zone: v.Zone, ServerID: v.ID, Tags: tags}, with))
	case *lb.LB: // its PUT resets what it does not name
		return errOf(c.balancers.UpdateLB(&lb.ZonedAPIUpdateLBRequest{Zone: v.Zone, LBID: v.ID, Tags: m.tags,
			Name: v.Name, Description: v.Description, SslCompatibilityLevel: v.SslCompatibilityLevel}, with))
	case *lb.IP:
		return errOf(c.balancers.UpdateIP(&lb.ZonedAPIUpdateIPRequest{Zone: v.Zone, IPID: v.ID, Tags: tags}, with))
	case *rdb.Instance:
		return errOf(c.databases.UpdateInstance(&rdb.UpdateInstanceRequest{Region: c.Region, InstanceID: v.ID, Tags: tags}, with))
	case *secret.Secret:
		return errOf(c.secrets.UpdateSecret(&secret.UpdateSecretRequest{Region: c.Region, SecretID: v.ID, Tags: tags}, with))
	case *registry.Namespace:
		return errOf(c.registry.UpdateNamespace(&registry.UpdateNamespaceRequest{Region: c.Region, NamespaceID: v.ID,
			Description: new(c.describeNamespace(v.Description))}, with))
	case *bucket:
		set, err := s3tags.NewTags(m.marks, false)
		if err != nil {
			return err
		}
		return c.objects.Client.SetBucketTagging(ctx, v.name, set)
	}
	return fmt.Errorf("a %s carries no tags", m.Kind)
}
