package probe

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// spareVolume is the volume of standbyDetach.
func (b *variant) spareVolume() blueprint.Step {
	return b.extraStep("spare", func(name string) blueprint.Spec {
		return blueprint.Volume{Name: name, Zone: b.node(Instance).Zone, Size: 5 * estate.GB, IOPS: 5000}
	})
}

// standbyDetach leaves the Instance off, so only serverDeletion can use it later. It needs no answer from Talos.
func standbyDetach(ctx context.Context, l *lab) (answer, error) {
	b := l.public
	l.waitFor(ctx, "instance-uuid", "public-config")
	m, err := l.bootInstance(ctx, Instance)
	if m.server == "" {
		return answer{}, err
	}
	node := b.node(Instance)
	step := b.spareVolume()
	step.Node = node.Name // for its zone
	volume, err := b.ensure(ctx, step)
	if err != nil {
		return answer{}, err
	}
	showProgress(ctx, "putting the Instance into standby, and detaching a volume")
	server := scaleway.Item{Kind: blueprint.KindServer, Name: node.Name, CloudID: m.server, Zone: node.Zone}
	switch kept, err := scaleway.ProbeDetach(ctx, b.Cloud, server, volume.CloudID); {
	case err != nil:
		return answer{}, b.Cloud.Failed("could not attach and detach a volume", err)
	case !kept:
		return wrong("Scaleway detached the volume only after the Instance had given up its hardware")
	}
	return holds("the volume was detached, and the Instance kept its hardware")
}
