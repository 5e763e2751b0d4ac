package scaleway

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/resources"

	metalnet "github.com/scaleway/scaleway-sdk-go/api/baremetal/v3"
	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// present is the status of things that have none of their own.
const present = "present"

// foreign marks a reference to something that is not the estate's.
const foreign = "foreign:"

// Item is one thing at Scaleway that carries the estate's mark.
type Item struct {
	Kind    blueprint.Kind
	Step    string // the step that it claims; empty when its mark names none
	Name    string
	CloudID string
	Zone    string // empty for what is regional
	Status  string // the provider's word
	Settled bool
	Broken  string // why it can never become what is wanted
	Created time.Time
	Changed time.Time      // only of a gateway
	Spec    blueprint.Spec // in the blueprint's terms
	Second  bool           // another thing has the step that it claims: an older one, or of snapshots the one with the right content
	Copy    bool           // a teardown keeps it as a copy, whose name can be that of its original
	Doubt   string         // why nothing is made of a snapshot: its content is another one, or not known; empty when it is not doubted

	failed   string        // why it is of no use to anyone: a snapshot whose import failed, a server that was never delivered
	password passwordState // of a database user
	kept     []int         // of a database user: versions of its password that can be read back
	at       netip.Addr    // a database instance's in the private network
	on       string        // the server of a volume or interface, the load balancer of a backend
	tags     []string      // of what the cluster made, and of a copy
	remedy   advice.Advice // what a person can do about Broken
	todo     string        // what a person should know about it, although nothing is wrong
	aside    string        // of a volume that was set aside: the node that had it
	inUse    bool          // of kinds without a time of creation: something of the estate uses it
	unmarked bool          // it is the estate's by its node alone
	leaves   []Kept        // what stays when it is removed
	shared   bool          // of a load balancer: a public address of it has a step of its own
	releases bool          // of a load balancer: its public addresses go with it
	left     leftover      // of what is on a database instance and the file does not name
	group    NICGroup      // of an interface in the estate's private network
	applied  string        // of a gateway: see appliedRanges
	copies   []Item        // see untagCopies
	spare    spareCopy     // of a copy of a database
	engine   engineFacts   // of a database instance
	offers   metalOffers   // of a server of Elastic Metal

	evidence recordEvidence // of a DNS record
}

// useless says that a thing never came to be, and stands for no step.
func (it Item) useless() bool { return it.failed != "" }

// Foreign is something without the estate's mark that stands in the way of the
// estate: it would block a deletion, or holds an address.
type Foreign struct {
	What string // what it is, with its name or ID
	Why  string // how it is in the way
}

// Inventory is everything of the estate that was found at Scaleway, read
// completely at one time. Its methods interpret it and make no call.
type Inventory struct {
	Items      []Item // in the order in which things are made
	Foreign    []Foreign
	Lookalikes []Lookalike // only in a WholeInventory
	Warnings   []string
	// Unread names what this key may not read and the estate can live without, such
	// as "the project's SSH keys": what the estate has there is not known.
	Unread []string
	Others []string // estates of the same project
	// Expires is the deadline of a throw-away estate; zero for all others.
	Expires time.Time
	// Admitted are the ranges that running or killed commands have opened. It is empty without admin.admitCaller.
	Admitted []netip.Prefix
	// Importing says that an import has begun and not ended.
	Importing bool
	// Unlisted are the Instance types that the built-in table lacks. It is empty until LearnTypes.
	Unlisted map[string]estate.InstanceType
	// DumpedEngine is the engine of the newest dump, if the database is gone and the file names no engine.
	DumpedEngine string
	// UpgradesEngine lets plans begin, continue and undo an upgrade of the database. Only up and plan set it.
	UpgradesEngine bool

	estate         string
	file           *estate.Estate
	keys           []*iam.SSHKey
	KeysUnreadable bool
	listings       *found
	copies         copies
	sharedVPC      string            // the VPC of the private network, if it is not the estate's
	snapshots      []*block.Snapshot // those that the file's snapshot name means
	parents        map[string]string // volume -> snapshot that it was made from
	taken          []netip.Addr      // every address in the estate's private network that is in use
	holders        map[netip.Addr]string
	gone           map[string]bool   // what other things still point at and is deleted
	squatters      map[string]string // step -> what without the mark has its place
	untagged       []untagged
	cloud          *Cloud            // only to word advice
	proven         map[string]string // step of an image's file -> digest that its proof says
	closed         string            // status in which the database instance does not show what is on it

	LeftOut UnreadProducts // empty unless the reading had a Scope

	DNSPending []string // what the user has to change in the DNS zone

	OfClaims ClaimVolumes // the caller asks the cluster, before a teardown

	Namesakes       Namesakes // empty until AskNamesakes
	ContestsRecords bool      // a record that the file names may be a namesake's
	Replaced        bool      // the caller knows that a namesake has taken this estate's place
}

// refs resolve what the API calls by ID to the steps that claim it.
type refs map[string]string

func (r refs) step(id string) string {
	if step, ok := r[id]; ok {
		return step
	}
	if id == "" {
		return ""
	}
	return foreign + id
}

// booked is the step of the booked address among those that something has, or
// else what stands for the first.
func (r refs) booked(ids []string) string {
	for _, id := range ids {
		if step, ok := r[id]; ok {
			return step
		}
	}
	if len(ids) == 0 {
		return ""
	}
	return r.step(ids[0])
}

// found is what the listings gave.
type found struct {
	points        []*block.Snapshot // the estate's, if images is not read
	vpcs          []*vpc.VPC
	networks      []*vpc.PrivateNetwork
	keys          []*iam.SSHKey
	noKeys        bool
	gatewayIPs    []*vpcgw.IP
	gateways      []*vpcgw.Gateway
	allGateways   []*vpcgw.Gateway // with those that do not carry the estate's mark
	attached      []*vpcgw.GatewayNetwork
	addresses     []*ipam.IP
	publicIPs     []*instance.IP
	groups        []*instance.SecurityGroup
	rules         map[string][]*instance.SecurityGroupRule
	placements    []*instance.PlacementGroup
	volumes       []*block.Volume
	snapshots     []*block.Snapshot
	images        []*block.Snapshot // those with the estate's mark
	servers       []*instance.Server
	nicGroups     []NICGroup
	metal         []*metalFound
	metalNetworks []*metalnet.ServerPrivateNetwork
	dark          []scw.Zone      // zones that did not answer, and that the file does not name
	guests        map[string]bool // servers of others that use something of the estate
	gone          map[string]bool // what other things still point at and is deleted
	orphans       []*resources.ListedNIC
	balancers     []*lb.LB
	attachments   map[string][]*lb.PrivateNetwork
	backends      map[string][]*lb.Backend
	acls          map[string][]*lb.ACL // by frontend
	lostAddresses []*ipam.IP           // see setLostAside
	frontends     map[string][]*lb.Frontend
	databases     []*postgresFound
	instances     []*rdb.Instance // also those without the mark, if the file has a database
	given         string          // see givenAddress
	dumpedEngine  string
	upgrade       upgradeState // of the database
	copies        copies
	others        []any                        // see listOurs
	passwords     map[string][]passwordVersion // secret -> versions
	foundServices
	remains *remains // only for a WholeInventory
}

// Booked are the addresses that are booked for the estate, by the step that they
// are booked for: what blueprint.Build needs to leave live nodes where they are,
// and to tell what DNS records point to. What others have in the private network
// is there too, so that no new node wants it: by itself, as it is of no step.
func (inv *Inventory) Booked() map[string]netip.Addr {
	out := map[string]netip.Addr{}
	for _, it := range inv.Items {
		if it.at.IsValid() { // an address without a reservation of its own: nothing else can have it
			out[blueprint.ID(blueprint.KindAddress, it.CloudID)] = it.at
		}
		if it.Step == "" || it.Second {
			continue
		}
		if it.Kind != blueprint.KindGatewayIP {
			if address := blueprint.AddressIn(it.Spec); address.IsValid() {
				out[it.Step] = address
			}
		}
	}
	ours := slices.Collect(maps.Values(out))
	for _, address := range inv.taken {
		if !slices.Contains(ours, address) {
			out[blueprint.ID(blueprint.KindAddress, address.String())] = address
		}
	}
	return out
}

// Gateway is the estate's public gateway: its ID, zone and public address. The
// address is invalid when there is none yet.
func (inv *Inventory) Gateway() (id, zone string, address netip.Addr) {
	for _, it := range inv.Items {
		switch spec := it.Spec.(type) {
		case blueprint.GatewayIP:
			if !it.Second {
				address = spec.Address
			}
		case blueprint.Gateway:
			if !it.Second {
				id, zone = it.CloudID, it.Zone
			}
		}
	}
	return id, zone, address
}

// GatewayIP is the gateway's public address; invalid when there is none yet.
func (inv *Inventory) GatewayIP() netip.Addr {
	_, _, address := inv.Gateway()
	return address
}

// HasServers says whether any node of the estate exists, running or not.
func (inv *Inventory) HasServers() bool {
	return slices.ContainsFunc(inv.Items, func(it Item) bool { return slices.Contains(blueprint.Servers, it.Kind) })
}

// Runs reports whether a node's server is on.
func (inv *Inventory) Runs(node string) bool {
	return slices.ContainsFunc(inv.Items, func(it Item) bool {
		return it.Step == blueprint.ID(blueprint.KindServer, node) && it.Status == "running"
	})
}

// orZero is what a field holds that may be missing.
func orZero[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

func before(a, b Item) bool {
	if a.inUse != b.inUse {
		return a.inUse
	}
	if a.Created.Equal(b.Created) {
		return a.CloudID < b.CloudID
	}
	return a.Created.Before(b.Created)
}
