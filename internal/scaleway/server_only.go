package scaleway

import (
	"context"
	"slices"

	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// DeleteServerOnly deletes the Instance of a node, and keeps all its volumes. It first notes on the node's disks which
// server's ID unlocks them, so that a new server can start from them.
func DeleteServerOnly(ctx context.Context, c *Cloud, inv *Inventory, node string) error {
	for _, server := range inv.partsOf(node, blueprint.KindServer) {
		err := c.in(scw.Zone(server.Zone)).noteKey(ctx, node, server.CloudID)
		if err == nil {
			err = c.release(ctx, server, inv.partsOf(node, blueprint.KindVolume))
		}
		if err != nil && !api.NotFound(err) {
			return c.Failed("could not take the volumes from the server "+server.Name, err)
		}

		if err := c.Delete(ctx, Removal{Item: server}); err != nil {
			return err
		}
	}
	return nil
}

// partsOf returns a node's resources of one kind.
func (inv *Inventory) partsOf(node string, kind blueprint.Kind) (items []Item) {
	for _, part := range inv.Whole(node).Parts {
		i := slices.IndexFunc(inv.Items, func(it Item) bool { return it.Kind == part.Kind && it.CloudID == part.CloudID })
		if part.Kind == kind && i >= 0 {
			items = append(items, inv.Items[i])
		}
	}
	return items
}
