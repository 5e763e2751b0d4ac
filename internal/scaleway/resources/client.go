// Package resources lists and reads the resources of a project at Scaleway, and waits for them. It knows no estate.
//
// It reads VPC, IPAM, Public Gateways, Load Balancers, Instances, Elastic Metal, Block Storage, Managed Databases,
// Container Registry, DNS, the SSH keys of IAM, and Secret Manager without the data of secrets. It changes nothing
// itself: methods such as OnBalancer run the change that they are given, when the resource can take it.
package resources

import (
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	metalnet "github.com/scaleway/scaleway-sdk-go/api/baremetal/v3"
	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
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

// Client reads one project in one zone and its region. It is safe for concurrent use.
type Client struct {
	*api.Caller
	client    *scw.Client // for fields that the SDK lacks
	vpc       *vpc.API
	iam       *iam.API
	gateways  *vpcgw.API
	ipam      *ipam.API
	instances *instance.API
	metal     *baremetal.API
	metalNets *metalnet.PrivateNetworkAPI
	blocks    *block.API
	balancers *lb.ZonedAPI
	databases *rdb.API
	registry  *registry.API
	secrets   *secret.API
	domains   *domain.API
}

// New returns a Client for the project and the zone of a caller. It makes no call.
func New(caller *api.Caller, client *scw.Client) *Client {
	return &Client{
		Caller:    caller,
		client:    client,
		vpc:       vpc.NewAPI(client),
		iam:       iam.NewAPI(client),
		gateways:  vpcgw.NewAPI(client),
		ipam:      ipam.NewAPI(client),
		instances: instance.NewAPI(client),
		metal:     baremetal.NewAPI(client),
		metalNets: metalnet.NewPrivateNetworkAPI(client),
		blocks:    block.NewAPI(client),
		balancers: lb.NewZonedAPI(client),
		databases: rdb.NewAPI(client),
		registry:  registry.NewAPI(client),
		secrets:   secret.NewAPI(client),
		domains:   domain.NewAPI(client),
	}
}

// errOf is the error of a call whose answer nothing needs.
func errOf[T any](_ T, err error) error { return err }

// orZero is what a field holds that may be missing.
func orZero[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}
