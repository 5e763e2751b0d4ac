package scaleway

import (
	"bastide/internal/scaleway/backends"
	"bastide/internal/scaleway/identity"
	"bastide/internal/scaleway/metalboot"
	"bastide/internal/scaleway/offers"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
)

// The clients of the packages below are derived at each call: a Cloud is copied for another zone, project or file,
// and a stored client would keep the earlier one.

func (c *Cloud) resources() *resources.Client { return resources.New(c.Caller, c.client) }

// Identity reads projects, rights and stored credentials.
func (c *Cloud) Identity() *identity.Client { return identity.New(c.Caller, c.client, c.estate) }

// Offers reads types, prices, stock and quotas.
func (c *Cloud) Offers() *offers.Client { return offers.New(c.Caller, c.client, c.estate) }

// MetalBoot boots servers of Elastic Metal in this view's zone; see Of.
func (c *Cloud) MetalBoot() *metalboot.Client { return metalboot.New(c.Caller, c.client) }

// Backends reads and changes which servers are behind the estate's load balancers.
func (c *Cloud) Backends() *backends.Client {
	return backends.New(c.Caller, c.client, backends.Mark{
		Tags:   c.markTags(),
		Ours:   func(b *lb.LB) bool { return c.marked(b.Tags) && stepOf(b.Tags) != "" },
		Public: func(b *lb.LB) bool { return isPublicAPI(c, b) },
	})
}
