package scaleway

import (
	"cmp"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
)

// deleteCommand builds the command with which a person deletes a resource. place is its zone or its region.
type deleteCommand func(id, place string) advice.Command

// deleteInZone is the command of scw for a resource that is in a zone.
func deleteInZone(product, resource string, options ...string) deleteCommand {
	return func(id, zone string) advice.Command {
		return advice.Command{"scw", product, resource, "delete", id}.With(options...).With("zone=" + zone)
	}
}

// deleteInRegion is the command of scw for a resource that is in a region.
func deleteInRegion(product, resource string) deleteCommand {
	return func(id, region string) advice.Command {
		return advice.Command{"scw", product, resource, "delete", id, "region=" + region}
	}
}

// removal says how a person deletes a resource: with a command, or in the console if its kind has none. zone is empty
// for a resource of the region.
func (c *Cloud) removal(kind blueprint.Kind, id, zone string) advice.Advice {
	command := handlers[kind].command
	if command == nil {
		return advice.Say("remove it in the Scaleway console")
	}
	return advice.Sayf("%s", command(id, cmp.Or(zone, string(c.Region))))
}
