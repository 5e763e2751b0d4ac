package scaleway

import (
	"context"
	"slices"

	"bastide/internal/estate"
)

// LearnTypes notes in an inventory what Scaleway says of the types that the built-in table lacks, of the file and of
// the servers that exist. It makes no call if the table has all of the file's. A catalogue that does not answer must
// not stop a command that creates nothing, so the checks before a purchase ask again.
func (c *Cloud) LearnTypes(ctx context.Context, inv *Inventory) {
	if inv == nil {
		return
	}
	inv.Unlisted = map[string]estate.InstanceType{}
	if inv.listings != nil {
		for _, s := range inv.listings.servers {
			if _, listed := estate.LookupInstanceType(s.CommercialType); !listed {
				inv.Unlisted[s.CommercialType] = estate.InstanceType{Name: s.CommercialType, Arch: string(s.Arch)}
			}
		}
	}
	missing := c.estate.UnknownTypes()
	for _, zone := range c.used() {
		if len(missing) == 0 {
			break
		}
		types, _ := c.Offers().InstanceTypes(ctx, string(zone))
		for _, t := range types {
			if i := slices.Index(missing, t.Name); i >= 0 {
				inv.Unlisted[t.Name] = *t
				missing = slices.Delete(missing, i, i+1)
			}
		}
	}
}

// archOf is estate.ARM for an Instance type with that processor, and empty for all others.
func (inv *Inventory) archOf(name string) string {
	if listed, _ := estate.LookupInstanceType(name); listed.Arch == estate.ARM || inv.Unlisted[name].Arch == estate.ARM {
		return estate.ARM
	}
	return ""
}
