// Package member lets a person who is no admin read the cluster, with their own credentials.
package member

import (
	"slices"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/role"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/vault"
)

// StandIn checks that a person can read the cluster, and gives the bundle with which the configurations are rendered
// for them. It belongs to no cluster. What is wrong here would otherwise look like nodes that do not answer.
func StandIn(e *estate.Estate, c *vault.Credentials, now time.Time) (*vault.Bundle, error) {
	what := c.Name + " cannot read the state of " + e.Name
	if c.Role == "" {
		return nil, outcome.Refuse(what, "they have only groups, and bastide needs to read nodes, pods and volumes of the whole cluster",
			"use the key of a person with the role reader")
	}
	if e.Admin.TalosAPI == estate.TalosAPIOnDemand {
		return nil, outcome.Refuse(what, "admin.talosApi is onDemand, so each command has to change the security groups, and only an admin may",
			"write admin.talosApi: always, and ask an admin to run `bastide up ENV`")
	}
	cert, _, err := c.TalosClient(now, 0)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(cert.Leaf.Subject.Organization, string(role.Reader)) {
		return nil, outcome.Refuse(what, "their credentials are not for Talos, which alone tells of etcd and the nodes",
			"remove `talos: false` from that person, and ask an admin to run `bastide up ENV`")
	}
	return vault.StandIn(e.Talos.Version, now)
}
