package profile

import (
	"net/netip"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// extension says which nodes have a sandbox.
type extension struct {
	There bool
	Label string // of those nodes; empty if all have it
}

func extensionOf(e *estate.Estate, name string) extension {
	if e.NodesWith(name) == nil {
		return extension{There: true}
	}
	return extension{e.AnyPoolHas(name), estate.ExtensionLabel(name)}
}

// DatabaseAddress is where PostgreSQL listens, if it exists.
func DatabaseAddress(e *estate.Estate, known plan.Known) netip.AddrPort {
	o, _ := known.Get(blueprint.ID(blueprint.KindPostgres, blueprint.PostgresName(e.Name)))
	instance, _ := o.Spec.(blueprint.Postgres)
	return instance.Address
}
