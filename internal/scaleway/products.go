package scaleway

import (
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/identity"
	"bastide/internal/scaleway/resources"

	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Product is a product of Scaleway, by the name with which its permission sets begin.
type Product string

// Products that other packages name.
const (
	Instances       Product = "Instances"
	BlockStorage    Product = "BlockStorage"
	ElasticMetal    Product = "ElasticMetal"
	ObjectStorage   Product = "ObjectStorage"
	VPC             Product = "VPC"
	PrivateNetworks Product = "PrivateNetworks"
	SecretManager   Product = "SecretManager"
	DNS             Product = "DomainsDNS"
	SSHKeys         Product = "SSHKeys"
	Gateways        Product = "VPCGateway"
	IPAM            Product = "IPAM"
	LoadBalancers   Product = "LoadBalancers"
	Databases       Product = "RelationalDatabases"
	Registries      Product = "ContainerRegistry"
)

type productFacts struct {
	kinds []blueprint.Kind
	read  func(*Cloud, context.Context) error // one listing; nil if bastide works without, or object storage answers it
}

// byTags is a reading that lists only what has the estate's tags.
func byTags[T any](
	list func(*resources.Client, context.Context, []string) ([]T, error),
) func(*Cloud, context.Context) error {
	return func(c *Cloud, ctx context.Context) error { return errOf(list(c.resources(), ctx, c.markTags())) }
}

var products = map[Product]productFacts{
	VPC:             {[]blueprint.Kind{blueprint.KindVPC}, byTags((*resources.Client).ListVPCs)},
	PrivateNetworks: {[]blueprint.Kind{blueprint.KindPrivateNetwork}, byTags((*resources.Client).ListNetworks)},
	SSHKeys:         {[]blueprint.Kind{blueprint.KindSSHKey}, nil},
	Gateways: {[]blueprint.Kind{blueprint.KindGatewayIP, blueprint.KindGateway, blueprint.KindGatewayNetwork},
		byTags((*resources.Client).ListGateways)},
	IPAM: {[]blueprint.Kind{blueprint.KindAddress},
		func(c *Cloud, ctx context.Context) error {
			return errOf(c.resources().ListAddresses(ctx, nil, c.markTags()))
		}},
	Instances: {[]blueprint.Kind{blueprint.KindPublicIP, blueprint.KindSecurityGroup, blueprint.KindSecurityRules,
		blueprint.KindPlacementGroup,
		blueprint.KindServer, blueprint.KindPrivateNIC, blueprint.KindPower}, byTags((*resources.Client).ListServers)},
	BlockStorage: {[]blueprint.Kind{blueprint.KindSnapshot, blueprint.KindVolume},
		byTags((*resources.Client).ListVolumes)},
	ObjectStorage: {[]blueprint.Kind{blueprint.KindImageObject, blueprint.KindBucket}, nil},
	ElasticMetal: {[]blueprint.Kind{blueprint.KindMetalServer, blueprint.KindMetalDisk, blueprint.KindMetalBilling},
		byTags((*resources.Client).ListMetal)},
	LoadBalancers: {[]blueprint.Kind{blueprint.KindLoadBalancer, blueprint.KindLBAttachment, blueprint.KindLBBackend,
		blueprint.KindLBFrontend,
		blueprint.KindEdgeIP}, byTags((*resources.Client).ListBalancers)},
	Databases: {[]blueprint.Kind{blueprint.KindPostgres, blueprint.KindPostgresDatabase,
		blueprint.KindPostgresUser},
		byTags((*resources.Client).ListPostgres)},
	SecretManager: {[]blueprint.Kind{blueprint.KindPostgresSecret, blueprint.KindSecret},
		func(c *Cloud, ctx context.Context) error {
			return errOf(c.resources().SecretsOf(ctx, &secret.ListSecretsRequest{Tags: c.markTags()}))
		}},
	Registries: {[]blueprint.Kind{blueprint.KindRegistry, blueprint.KindPodRegistry},
		func(c *Cloud, ctx context.Context) error { return errOf(c.resources().ListNamespaces(ctx)) }},
	DNS: {[]blueprint.Kind{blueprint.KindDNSRecord}, func(c *Cloud, ctx context.Context) error {
		return errOf(c.resources().ListZones(ctx))
	}},
}

// AllProducts returns the products that bastide uses, in order.
func AllProducts() []Product { return slices.Sorted(maps.Keys(products)) }

// ProductOf is the product that a step changes; empty for a step in the cluster.
func ProductOf(s blueprint.Step, onMetal bool) Product {
	if onMetal && (s.Kind == blueprint.KindPrivateNIC || s.Kind == blueprint.KindPower) {
		return ElasticMetal
	}
	for p, f := range products {
		if slices.Contains(f.kinds, s.Kind) {
			return p
		}
	}
	return ""
}

// ProductOfSet is the product of a permission set; empty if bastide does not use it.
func ProductOfSet(set string) (longest Product) {
	for p := range products {
		if strings.HasPrefix(set, string(p)) && len(p) > len(longest) {
			longest = p
		}
	}
	return longest
}

// UsedBy reports whether a file asks for resources of the product.
func (p Product) UsedBy(e *estate.Estate) bool {
	switch p {
	case VPC, PrivateNetworks, Gateways, IPAM, LoadBalancers:
		return !e.Public()
	case ElasticMetal:
		return slices.ContainsFunc(e.Nodes(), isMetal)
	case ObjectStorage:
		return len(e.Services.Buckets) > 0
	case Databases:
		return e.Services.Postgres != nil
	case SecretManager:
		return len(e.Services.Secrets) > 0 || e.Services.Postgres != nil
	case Registries:
		return e.Services.Registry != nil || e.PushesPodImage()
	case DNS:
		return e.DNS != nil
	default:
		return true
	}
}

// FullAccess is the permission set that allows every change of the product.
func (p Product) FullAccess() string { return string(p) + "FullAccess" }

// OnlyReadBy says that no set allows any change of a product. A finer set than the full one may be enough.
func (p Product) OnlyReadBy(r identity.Rights) bool {
	return r.Denies(p.FullAccess()) || !slices.ContainsFunc(r.Grants, func(set string) bool {
		reads := strings.HasSuffix(set, "ReadOnly") || strings.HasSuffix(set, "Read") || set == "SecretManagerSecretAccess"
		return set == identity.AllProducts || (ProductOfSet(set) == p && !reads)
	})
}

// What a reading says about a key.
var (
	ErrKeyRejected = errors.New("the key does not exist, or has expired")
	ErrKeyDenied   = errors.New("the key lacks the permission")
)

// Try makes one reading of a product. Only an answer that names the reason gives ErrKeyDenied: under load, some
// products answer 403 to everybody.
func (c *Cloud) Try(ctx context.Context, p Product) error {
	read := products[p].read
	if read == nil {
		return nil
	}
	err := read(c, ctx)
	switch {
	case api.KeyRejected(err):
		return ErrKeyRejected
	case errors.As(err, new(*scw.PermissionsDeniedError)):
		return ErrKeyDenied
	}
	return err
}

// As is the estate's cloud for another API key, which only reads. A key of the wrong form gives ErrKeyRejected.
func As(ctx context.Context, o api.Options, key identity.Key) (*Cloud, error) {
	lookup := o.LookupEnv
	if lookup == nil {
		lookup = os.LookupEnv
	}
	o.Decorators = append(slices.Clone(o.Decorators), api.ReadOnly())
	o.LookupEnv = func(name string) (string, bool) {
		switch name {
		case "SCW_ACCESS_KEY":
			return key.Access.Reveal(), true
		case "SCW_SECRET_KEY":
			return key.Secret.Reveal(), true
		}
		return lookup(name)
	}
	c, _, err := New(ctx, o)
	if err != nil { // all other settings have worked for the user's own key; the message would show this one
		return nil, ErrKeyRejected
	}
	return c, nil
}
