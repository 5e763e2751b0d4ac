package scaleway

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"

	"github.com/scaleway/scaleway-sdk-go/api/account/v3"
	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	metalnet "github.com/scaleway/scaleway-sdk-go/api/baremetal/v3"
	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	instancev2 "github.com/scaleway/scaleway-sdk-go/api/instance/v2alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/registry/v1"
	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Cloud is one estate's view of Scaleway. It is safe for concurrent use.
type Cloud struct {
	*api.Caller
	*shared
	estate *estate.Estate

	// Answers reports whether a port of a node answers a new connection; optional. See tryRules.
	Answers func(context.Context, netip.AddrPort) bool
	// CallerAddress returns the address that the command admits besides admin.cidrs, or the zero value; optional.
	CallerAddress func() netip.Addr
	// WriteKey is needed to start a new server from encrypted disks. See unlock.
	WriteKey KeyWriter
	// Rebuilds allows an estate with the same name in another region, which this one replaces.
	Rebuilds bool
	// BesideNamesake allows such an estate too, for a caller that creates nothing.
	BesideNamesake bool

	client    *scw.Client // for the clients in parts.go
	vpc       *vpc.API
	iam       *iam.API
	accounts  *account.ProjectAPI
	gateways  *vpcgw.API
	ipam      *ipam.API
	instances *instance.API
	metal     *baremetal.API
	metalNets *metalnet.PrivateNetworkAPI
	nics      *instancev2.API
	blocks    *block.API
	balancers *lb.ZonedAPI
	databases *rdb.API
	registry  *registry.API
	secrets   *secret.API
	domains   *domain.API
	objects   *objects.Storage // nil where nothing says where it is
	learnt    func(secrets ...string)
	skipped   []string         // see Skipping
	partial   *partialReading  // see Within
	extraTags []string         // see AddTags
	assumed   map[string]Match // by ID; see Assuming
}

// shared is what the views of all zones have in common.
type shared struct {
	// metBuckets are the names of buckets that were the estate's when they were
	// read: from then on they are read by name, whatever a listing lacks.
	metBuckets sync.Map

	takesRecords atomic.Bool // see RecordMarks.TakeOver

	admits      atomic.Bool // this run works on nodes: see Admitted
	letIn       sync.Mutex
	zoneChange  sync.Mutex
	oneDatabase chan struct{} // holds one: see alone
}

// New makes a Cloud from the estate's file and the user's credentials. It makes
// no call. Warnings name settings that were found and not followed: project,
// region and zone always come from the file.
func New(_ context.Context, o api.Options) (*Cloud, []string, error) {
	caller, client, warnings, err := api.Connect(o)
	if err != nil {
		return nil, warnings, err
	}
	c := &Cloud{Caller: caller, estate: o.Estate, shared: &shared{oneDatabase: make(chan struct{}, 1)}, learnt: o.Learnt}
	c.vpc, c.iam, c.gateways, c.ipam = vpc.NewAPI(client), iam.NewAPI(client), vpcgw.NewAPI(client), ipam.NewAPI(client)
	c.instances, c.nics, c.blocks, c.balancers = instance.NewAPI(client), instancev2.NewAPI(client), block.NewAPI(client),
		lb.NewZonedAPI(client)
	c.metal, c.metalNets = baremetal.NewAPI(client), metalnet.NewPrivateNetworkAPI(client)
	c.client = client
	c.accounts = account.NewProjectAPI(client)
	c.registry, c.secrets, c.domains = registry.NewAPI(client), secret.NewAPI(client), domain.NewAPI(client)
	c.databases = rdb.NewAPI(client)
	// Without buckets in the file it need not be reachable.
	if c.objects, _, err = objects.New(o); err != nil && len(o.Estate.Services.Buckets) > 0 {
		return nil, warnings, err
	}
	return c, warnings, nil
}

// markTags filter a listing on the server, as stepTag does.
func (c *Cloud) markTags() []string {
	if c.assumed != nil {
		return nil // Scaleway does not know those tags yet
	}
	return []string{blueprint.TagEstate + c.estate.Name}
}

// marked says whether tags carry the estate's mark.
func (c *Cloud) marked(tags []string) bool {
	return slices.Contains(tags, blueprint.TagEstate+c.estate.Name)
}

// ours says whether tags claim a step of the estate.
func (c *Cloud) ours(tags []string, step blueprint.Step) bool {
	return c.marked(tags) && slices.Contains(tags, blueprint.TagStep+step.ID)
}

func (c *Cloud) tags(s blueprint.Step) []string {
	return slices.Concat(blueprint.Tags(c.estate.Name, s), deadline(c.estate, s.ID), c.extraTags)
}

// stepTag filters a listing on the server. The answer is checked again here:
// most products answer with everything that has any one of the tags.
func stepTag(s blueprint.Step) []string { return []string{blueprint.TagStep + s.ID} }

// errOf is the error of a call whose answer nothing needs.
func errOf[T any](_ T, err error) error { return err }
