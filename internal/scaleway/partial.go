package scaleway

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// Scope names the products that a reading can do without. The steps of one that was not read are unknown, not missing.
type Scope struct {
	Skipped  []Product // these are not asked
	Optional []Product // these may fail
}

// Within returns a view of the cloud for one such reading.
func Within(c *Cloud, scope Scope) *Cloud {
	view := *c
	view.partial = &partialReading{optional: scope.Optional, unread: UnreadProducts{}}
	for _, p := range scope.Skipped {
		view.partial.unread[p] = errSkipped
	}
	return &view
}

var errSkipped = errors.New("this command does not need it")

// partialReading collects the failures of optional products. If it is nil, all products are needed.
type partialReading struct {
	optional []Product

	mu     sync.Mutex
	unread UnreadProducts
}

// read runs a listing, and returns its error only if the product is needed.
func (r *partialReading) read(ctx context.Context, p Product, list func(context.Context) error) error {
	switch {
	case r.result()[p] != nil:
		return nil
	case !r.mayFail(p):
		return list(ctx)
	}

	err := list(api.Optional(ctx))
	if err == nil || ctx.Err() != nil {
		return err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.unread[p] = cmp.Or(r.unread[p], err)
	return nil
}

func (r *partialReading) mayFail(p Product) bool { return r != nil && slices.Contains(r.optional, p) }

func (r *partialReading) result() UnreadProducts {
	if r == nil {
		return nil
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.unread)
}

// list adds the resources of one kind.
func (f *found) list(ctx context.Context, c *Cloud, kind blueprint.Kind) error {
	return c.partial.read(ctx, ProductOf(blueprint.Step{Kind: kind}, false), func(ctx context.Context) error {
		err := handlers[kind].list(c, ctx, f)
		if string(c.Zone) == c.estate.Home() {
			return err
		}
		return unlessUnsold(c.estate, c.Zone, err)
	})
}

// discard drops what the listings of unread products returned before they failed.
func (f *found) discard(unread UnreadProducts) {
	f.leftOut = unread
	for p := range unread {
		switch p {
		case Databases:
			f.databases = nil
			f.instances = nil
		case SecretManager:
			f.secrets = nil
			f.given = ""
		case DNS:
			f.zones = nil
		case ObjectStorage:
			f.buckets = nil
		case ElasticMetal:
			f.metal = nil
		case LoadBalancers:
			f.balancers = nil
		default: // the others have no details that could be missing
		}
	}
}

// unreadHolders returns the IDs of the resources that use an address, and belong to a product that was not read.
func (f *found) unreadHolders() map[string]bool {
	productOf := map[ipam.ResourceType]Product{ipam.ResourceTypeRdbInstance: Databases,
		ipam.ResourceTypeLBServer: LoadBalancers, ipam.ResourceTypeBaremetalPrivateNic: ElasticMetal}

	ids := map[string]bool{}
	for _, ip := range f.addresses {
		if ip.Resource != nil && f.leftOut[productOf[ip.Resource.Type]] != nil {
			ids[ip.Resource.ID] = true
		}
	}
	return ids
}

// UnreadProducts says why a reading has left out each of some products.
type UnreadProducts map[Product]error

// Failed returns those that were asked, in order.
func (u UnreadProducts) Failed() []Product {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(u)), func(p Product) bool { return errors.Is(u[p], errSkipped) })
}

// OfKind returns why the resources of a kind are unknown, or nil if they were read.
func (u UnreadProducts) OfKind(kind blueprint.Kind) error {
	switch kind {
	case blueprint.KindPostgresDatabase, blueprint.KindPostgresUser, blueprint.KindPostgresSecret:
		return cmp.Or(u[Databases], u[SecretManager]) // each is judged with the other two
	case blueprint.KindSSHKey, blueprint.KindImageObject: // a key is assumed to exist, and no listing has the image
		return nil
	default:
		return u[ProductOf(blueprint.Step{Kind: kind}, false)]
	}
}

// markUnknown keeps the steps of unread products from counting as missing.
func (u UnreadProducts) markUnknown(g *blueprint.Graph, live *plan.Live) {
	for _, step := range g.Steps {
		if err := u.OfKind(step.Kind); err != nil {
			delete(live.Steps, step.ID)
			live.Unreachable[step.ID] = err.Error()
		}
	}
}

// Title returns the product's name in Scaleway's console.
func (p Product) Title() string {
	return cmp.Or(map[Product]string{Databases: "Managed Databases", DNS: "Domains and DNS", SSHKeys: "IAM",
		Registries: "Container Registry", SecretManager: "Secret Manager", ObjectStorage: "Object Storage",
		BlockStorage: "Block Storage", ElasticMetal: "Elastic Metal", LoadBalancers: "Load Balancers",
		Gateways: "Public Gateways", PrivateNetworks: "Private Networks"}[p], string(p))
}
