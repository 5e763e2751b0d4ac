// Package offers reads what Scaleway sells: types, prices, stock and quotas.
//
// It reads the public catalogue, the types and offers of each product, the quotas in IAM, and projects in Account.
// It lists no resource of a project, and orders and changes nothing.
package offers

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/account/v3"
	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	catalog "github.com/scaleway/scaleway-sdk-go/api/product_catalog/v2alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Client reads what is sold in one zone and its region. It is safe for concurrent use.
type Client struct {
	*api.Caller
	estate    *estate.Estate
	iam       *iam.API
	accounts  *account.ProjectAPI
	gateways  *vpcgw.API
	instances *instance.API
	metal     *baremetal.API
	blocks    *block.API
	balancers *lb.ZonedAPI
	products  *catalog.PublicCatalogAPI
	databases *rdb.API
}

// New returns a Client for the project and the zone of a caller. It makes no call.
func New(caller *api.Caller, client *scw.Client, e *estate.Estate) *Client {
	return &Client{
		Caller:    caller,
		estate:    e,
		iam:       iam.NewAPI(client),
		accounts:  account.NewProjectAPI(client),
		gateways:  vpcgw.NewAPI(client),
		instances: instance.NewAPI(client),
		metal:     baremetal.NewAPI(client),
		blocks:    block.NewAPI(client),
		balancers: lb.NewZonedAPI(client),
		products:  catalog.NewPublicCatalogAPI(client),
		databases: rdb.NewAPI(client),
	}
}

// in is the same view in another zone.
func (c *Client) in(zone scw.Zone) *Client {
	if zone == "" || zone == c.Zone {
		return c
	}
	there := *c
	there.Caller = c.In(zone)
	return &there
}

// orZero is what a field holds that may be missing.
func orZero[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

func into[T any](place *T, read func(context.Context) (T, error)) func(context.Context) error {
	return func(ctx context.Context) (err error) {
		*place, err = read(ctx)
		return err
	}
}
