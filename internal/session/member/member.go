// Package member lets a non-admin read the cluster, with their own credentials.
package member

import (
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/vault"
)

// StandIn checks that a person can read the cluster, because bad credentials would otherwise look like nodes that do
// not answer. It returns the bundle with which the configurations are rendered for them, which belongs to no cluster.
func StandIn(e *estate.Estate, c *vault.Credentials, now time.Time) (*vault.Bundle, error) {
	what := c.Name + " cannot read the state of " + e.Name
	if c.Role == "" {
		return nil,
			outcome.Refuse(what, "they have no role, and bastide needs to read nodes, pods and volumes of the whole cluster",
				"use the key of a person with the role reader")
	}

	if _, _, err := c.KubernetesClient(now, 0); err != nil {
		return nil, err
	}
	return vault.StandIn(e.Talos.Version, now)
}

// AsksTalos reports whether a person's commands can use the Talos API. That takes a certificate, and a port that is
// open without an admin's help.
func AsksTalos(e *estate.Estate, c *vault.Credentials) bool {
	if c.OfPod() {
		return true
	}
	return c.ReadsTalos() && e.Admin.TalosAPI != estate.TalosAPIOnDemand && !UsesPublicAPI(e, c)
}
