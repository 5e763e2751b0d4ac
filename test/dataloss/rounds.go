package dataloss

import (
	"context"
	"errors"
	"time"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// Pod is that of maintain in the cluster. It does a round only when the history says so.
type Pod interface {
	// Mount returns its volume, or an old one whose settings an up has replaced. It is empty if there is none.
	Mount(ctx context.Context, old bool) (volume string, err error)
	// Changes are the paths of the calls with which the last round has tried to change something.
	Changes() []string
}

// betweenRounds is also the time after which a pod no longer waits for new settings.
const betweenRounds = 5 * time.Minute

func (p *Player) round(ctx context.Context, old bool, fault script.Fault) error {
	if p.Pod == nil {
		return errImpossible
	}
	if err := errors.Join(p.Wait(ctx, betweenRounds), p.happened(ctx)); err != nil {
		return err
	}
	volume, err := p.Pod.Mount(ctx, old)
	if err != nil {
		return err
	}
	if volume == "" {
		return errImpossible
	}
	o, err := p.command(ctx, []string{"maintain", volume, inCluster}, fault, ledger.Restore{})
	if err != nil {
		return err
	}
	p.podLog = o
	if len(p.Pod.Changes()) > 0 {
		p.Counts["(rounds that changed something)"]++
	}
	return ledger.Round{Old: old, Exit: o.exit, Changes: p.Pod.Changes(), Outdated: o.names("maintain-outdated")}.Judge()
}

// inCluster tells a world to run the command as the pod.
const inCluster = "--in-cluster"
