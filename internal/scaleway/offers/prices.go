package offers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	catalog "github.com/scaleway/scaleway-sdk-go/api/product_catalog/v2alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Prices asks what the zone's block storage and the file's Instance types cost
// now: two listings, at the same time. What it does not answer is priced from
// the table. A failure says nothing about the estate, so that callers go on with
// the table alone.
func (c *Client) Prices(ctx context.Context) (map[price.Item]price.Price, error) {
	var machines, storage, metal map[price.Item]price.Price
	if err := api.All(ctx, into(&machines, c.machinePrices), into(&storage, c.storagePrices), into(&metal, c.metalPrices)); err != nil {
		return nil, err
	}
	maps.Copy(machines, storage)
	maps.Copy(machines, metal)
	return machines, nil
}

// machinePrices reads the public catalogue, which names an Instance type as its
// offer and prices it in one zone.
func (c *Client) machinePrices(ctx context.Context) (map[price.Item]price.Price, error) {
	products, err := api.ListBy(ctx, c.Caller, "prices of Instances", func(p *catalog.PublicCatalogProduct) string { return p.Sku },
		func(p api.Page) (*catalog.ListPublicCatalogProductsResponse, error) {
			return c.products.ListPublicCatalogProducts(&catalog.PublicCatalogAPIListPublicCatalogProductsRequest{
				ProductTypes: []catalog.ListPublicCatalogProductsRequestProductType{catalog.ListPublicCatalogProductsRequestProductTypeInstance},
				Zone:         &c.Zone, APIIDs: c.types(), Page: p.Number, PageSize: p.Size}, p.With)
		}, func(r *catalog.ListPublicCatalogProductsResponse) ([]*catalog.PublicCatalogProduct, uint64) {
			return r.Products, r.TotalCount
		})
	out := map[price.Item]price.Price{}
	twice := map[price.Item]bool{}
	for _, p := range products {
		item, amount, ok := c.machinePrice(p)
		if before, there := out[item]; ok && there && before.Amount != amount {
			twice[item] = true // it says two things, so it says nothing
		}
		if ok {
			out[item] = price.Price{Amount: amount, Unit: price.Hour, Source: c.catalogue()}
		}
	}
	for item := range twice {
		delete(out, item)
	}
	return out, err
}

func (c *Client) machinePrice(p *catalog.PublicCatalogProduct) (price.Item, price.Amount, bool) {
	if p.Properties == nil || p.Properties.Instance == nil || p.Price == nil || p.UnitOfMeasure == nil || p.Locality == nil {
		return "", 0, false
	}
	if p.UnitOfMeasure.Unit != catalog.PublicCatalogProductUnitOfMeasureCountableUnitHour || p.UnitOfMeasure.Size != 1 {
		return "", 0, false
	}
	if p.Locality.Zone == nil || *p.Locality.Zone != c.Zone {
		return "", 0, false
	}
	amount, ok := Euros(p.Price.RetailPrice)
	return price.Item("instance/" + strings.ToUpper(p.Properties.Instance.OfferID)), amount, ok && p.Properties.Instance.OfferID != ""
}

// storagePrices reads the kinds of block volumes, which differ by their IOPS.
func (c *Client) storagePrices(ctx context.Context) (map[price.Item]price.Price, error) {
	types, err := api.ListBy(ctx, c.Caller, "prices of block storage", func(t *block.VolumeType) string { return t.Type },
		func(p api.Page) (*block.ListVolumeTypesResponse, error) {
			return c.blocks.ListVolumeTypes(&block.ListVolumeTypesRequest{Zone: c.Zone, Page: p.Number, PageSize: p.Size}, p.With)
		}, func(r *block.ListVolumeTypesResponse) ([]*block.VolumeType, uint64) {
			return r.VolumeTypes, r.TotalCount
		})
	out := map[price.Item]price.Price{}
	for _, t := range types {
		if t.Specs == nil || t.Specs.PerfIops == nil {
			continue
		}
		if amount, ok := Euros(t.Pricing); ok {
			out[price.Item(fmt.Sprintf("block/%d", *t.Specs.PerfIops))] = price.Price{Amount: amount, Unit: price.GBHour, Source: c.catalogue()}
		}
		if amount, ok := Euros(t.SnapshotPricing); ok {
			out["snapshot"] = price.Price{Amount: amount, Unit: price.GBHour, Source: c.catalogue()}
		}
	}
	return out, err
}

func (c *Client) catalogue() string { return "the catalogue of " + string(c.Zone) }

// types are the Instance types that the file asks for. Prices are read while a survey finds the nodes, so they
// depend on the pools alone.
func (c *Client) types() []string {
	out := []string{c.estate.ControlPlane.Type}
	for _, p := range c.estate.Pools {
		if p.Metal == nil && !slices.Contains(out, p.Type) {
			out = append(out, p.Type)
		}
	}
	return out
}

// Euros reads an amount. One in another currency, or of nothing, is no price.
func Euros(m *scw.Money) (price.Amount, bool) {
	if m == nil || m.CurrencyCode != "EUR" || m.Units < 0 || m.Nanos < 0 || m.Units == 0 && m.Nanos == 0 {
		return 0, false
	}
	return price.Amount(m.Units)*price.Euro + price.Amount(m.Nanos), true
}
