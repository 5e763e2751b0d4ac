package offers

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// InstanceTypes reads the catalogue of a zone.
func (c *Client) InstanceTypes(ctx context.Context, zone string) ([]*estate.InstanceType, error) {
	c = c.in(scw.Zone(zone))
	return api.ListBy(ctx, c.Caller, "Instance types", func(t *estate.InstanceType) string { return t.Name },
		func(p api.Page) (*instance.ListServersTypesResponse, error) {
			return c.instances.ListServersTypes(&instance.ListServersTypesRequest{Zone: c.Zone, Page: p.Number, PerPage: p.Size},
				p.With)
		}, func(r *instance.ListServersTypesResponse) (types []*estate.InstanceType, total uint64) {
			for name, t := range r.Servers {
				if t != nil {
					types = append(types, &estate.InstanceType{Name: name, Cores: int(t.Ncpus), Memory: estate.Size(t.RAM),
						Arch: string(t.Arch), EndOfService: t.EndOfService})
				}
			}
			return types, uint64(r.TotalCount)
		})
}

// Article is an entry of a catalogue.
type Article struct {
	Name    string // its letter case differs between products
	Ended   bool
	SoldOut bool
}

func articleName(a *Article) string { return a.Name }

// GatewayTypes reads the catalogue of the estate's zone.
func (c *Client) GatewayTypes(ctx context.Context) ([]*Article, error) {
	return api.ListBy(ctx, c.Caller, "types of gateways", articleName,
		func(p api.Page) (*vpcgw.ListGatewayTypesResponse, error) {
			return c.gateways.ListGatewayTypes(&vpcgw.ListGatewayTypesRequest{Zone: c.Zone}, p.With)
		}, func(r *vpcgw.ListGatewayTypesResponse) (all []*Article, total uint64) {
			for _, t := range r.Types {
				if t != nil {
					all = append(all, &Article{Name: t.Name})
				}
			}
			return all, uint64(len(all)) // it has one page
		})
}

// LoadBalancerTypes reads the catalogue of the estate's zone.
func (c *Client) LoadBalancerTypes(ctx context.Context) ([]*Article, error) {
	return api.ListBy(ctx, c.Caller, "types of load balancers", articleName,
		func(p api.Page) (*lb.ListLBTypesResponse, error) {
			return c.balancers.ListLBTypes(&lb.ZonedAPIListLBTypesRequest{Zone: c.Zone, Page: p.Number, PageSize: p.Size},
				p.With)
		}, func(r *lb.ListLBTypesResponse) (all []*Article, total uint64) {
			for _, t := range r.LBTypes {
				if t != nil {
					all = append(all, &Article{Name: t.Name, SoldOut: t.StockStatus == lb.LBTypeStockOutOfStock})
				}
			}
			return all, uint64(r.TotalCount)
		})
}

// DatabaseTypes reads the catalogue of the estate's region.
func (c *Client) DatabaseTypes(ctx context.Context) ([]*Article, error) {
	return api.ListBy(ctx, c.Caller, "types of databases", articleName,
		func(p api.Page) (*rdb.ListNodeTypesResponse, error) {
			return c.databases.ListNodeTypes(&rdb.ListNodeTypesRequest{Region: c.Region, IncludeDisabledTypes: true,
				Page: p.Number, PageSize: p.Size}, p.With)
		}, func(r *rdb.ListNodeTypesResponse) (all []*Article, total uint64) {
			for _, t := range r.NodeTypes {
				if t != nil {
					all = append(all, &Article{Name: t.Name, Ended: t.Disabled, SoldOut: t.StockStatus == rdb.NodeTypeStockOutOfStock})
				}
			}
			return all, uint64(r.TotalCount)
		})
}

// PostgresEngines reads the catalogue of the estate's region.
func (c *Client) PostgresEngines(ctx context.Context) ([]*Article, error) {
	engines, err := api.ListBy(ctx, c.Caller, "database engines", func(e *rdb.DatabaseEngine) string { return e.Name },
		func(p api.Page) (*rdb.ListDatabaseEnginesResponse, error) {
			return c.databases.ListDatabaseEngines(&rdb.ListDatabaseEnginesRequest{Region: c.Region, Page: p.Number,
				PageSize: p.Size}, p.With)
		}, func(r *rdb.ListDatabaseEnginesResponse) ([]*rdb.DatabaseEngine, uint64) {
			return r.Engines, uint64(r.TotalCount)
		})
	var all []*Article
	for _, e := range engines {
		for _, v := range e.Versions {
			if v != nil && e.Name == "PostgreSQL" {
				all = append(all, &Article{Name: v.Name, Ended: v.Disabled})
			}
		}
	}
	return all, err
}
