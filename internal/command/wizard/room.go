package wizard

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/preflight"
	"bastide/internal/scaleway"
	"bastide/internal/ui"
)

// readRoom is nil if the account's quotas are unknown. The project has to be chosen.
func (w *wizard) readRoom(ctx context.Context) *preflight.Room {
	quotas := w.allowance(ctx).Quotas
	if len(quotas) > 0 && w.room == nil {
		w.read(ctx, "the stock of other zones", func(ctx context.Context, c *scaleway.Cloud) error {
			zones := append([]string{w.Zone}, w.offeredZones()...)
			w.room = preflight.ReadRoom(ctx, c, quotas, zones)
			return nil
		})
	}
	return w.room
}

// substitutes are further types for a zone in which the usual ones have no room. None has another processor: only
// the user knows whether the applications run on it.
func substitutes(room *preflight.Room, usual []string, zone string) []string {
	if !room.Knows(zone) {
		return nil
	}
	return slices.DeleteFunc(room.Like(usual[0], zone), func(name string) bool {
		return slices.Contains(usual, name) || estate.Node{Type: name}.Arch() == estate.ARM
	})
}

// hasRoom says whether a zone holds the nodes with any of the types that init would offer there.
func (w *wizard) hasRoom(room *preflight.Room, nodes []estate.Node, zone string) bool {
	candidates := func(flag, answer string, usual []string) []string {
		if _, given := w.Given[flag]; given {
			return []string{answer}
		}
		return slices.Concat(usual, substitutes(room, usual, zone))
	}
	workers := candidates("worker-type", w.WorkerType, workerTypes)
	for _, controlPlane := range candidates("control-plane-type", w.ControlPlaneType, controlPlaneTypes) {
		for _, worker := range workers {
			types := map[estate.Role]string{estate.RoleControlPlane: controlPlane, estate.RoleWorker: worker}
			var there []estate.Node
			for _, n := range nodes {
				there = append(there, estate.Node{Type: types[n.Role], Zone: zone})
			}
			if room.Fits(there) {
				return true
			}
		}
	}
	return false
}

// preferRoom marks the zones without room. If the default is one of them, a zone with room takes its place, in the
// same region if possible.
func (w *wizard) preferRoom(ctx context.Context, zones []ui.Choice) []ui.Choice {
	room := w.readRoom(ctx)
	usual := zones[0].Value
	_, e, err := w.file()
	if err != nil || w.MetalWorkers() || !room.Knows(usual) {
		return zones
	}
	var near, far []int
	for i, zone := range zones {
		switch {
		case !room.Knows(zone.Value):
		case !w.hasRoom(room, e.Nodes(), zone.Value):
			zones[i].Note += "; too little quota or stock"
		case estate.RegionOf(zone.Value) == estate.RegionOf(usual):
			near = append(near, i)
		default:
			far = append(far, i)
		}
	}
	roomy := slices.Concat(near, far)
	if len(roomy) == 0 || roomy[0] == 0 {
		return zones
	}
	best := zones[roomy[0]]
	w.Notice("your account has no room for these nodes in " + usual + ", so the default is " + best.Value)
	return slices.Insert(slices.Delete(zones, roomy[0], roomy[0]+1), 0, best)
}
