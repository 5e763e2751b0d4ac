package scaleway

import (
	"bastide/internal/scaleway/identity"
	"bastide/internal/scaleway/metalboot"
	"bastide/internal/scaleway/offers"
	"bastide/internal/scaleway/resources"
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
