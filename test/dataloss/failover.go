package dataloss

import (
	"context"
	"errors"
	"time"

	"bastide/test/dataloss/ledger"
)

// Hosts are those of an estate whose volumes can move to a spare worker.
type Hosts interface {
	// BreakHost stops a server without the knowledge of Scaleway, and keeps it from booting.
	BreakHost(server string)
	// RepairHosts reports whether a host was broken.
	RepairHosts() bool
	// Moves returns those since its last call.
	Moves() []ledger.Move
}

// volumesMoved is a key of Counts.
const volumesMoved = "(volumes that left a dead worker)"

// loseHost breaks the host of the worker that has the first volume, and waits until its release is due.
func (p *Player) loseHost(ctx context.Context) error {
	if p.Hosts == nil {
		return errImpossible
	}

	id, _ := p.stores.volumeID(ctx, ledger.VolumeA)
	for _, server := range p.stores.worker(ctx).Servers {
		for _, volume := range server.Volumes {
			if volume.ID == id && server.State == "running" {
				p.Hosts.BreakHost(server.ID)
				return errors.Join(p.Wait(ctx, 15*time.Minute), p.happened(ctx))
			}
		}
	}
	return errImpossible
}

func (p *Player) repairHosts() error {
	if p.Hosts == nil || !p.Hosts.RepairHosts() {
		return errImpossible
	}
	return nil
}

// judgeMoves lets the ledger judge the volumes that have moved during a step.
func (p *Player) judgeMoves() (err error) {
	if p.Hosts == nil {
		return nil
	}

	for _, move := range p.Hosts.Moves() {
		p.logf("    a volume has moved from %s, which was %s, to %s", move.From, move.State, move.To)
		p.Counts[volumesMoved]++
		err = errors.Join(err, move.Judge())
	}
	return err
}
