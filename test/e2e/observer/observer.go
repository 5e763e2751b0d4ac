// Package observer holds the plan of an up to what then happens in a simulated region.
//
// It compares the region and the cluster before and after the run, and judges each effect by the text that the user
// has read: the summary at the end of the plan. It asks bastide nothing, and shares no code with it.
package observer

import (
	"context"
	"errors"
	"fmt"
	"maps"
)

// Observer watches the runs in one region.
type Observer struct {
	Region string // its folder
	URL    string // of its API

	addresses map[string]string // the public addresses that bastide has bought, by step; it remembers lost ones
	before    *state
}

// ErrNoCluster means that no Kubernetes answers, so that there is nothing to compare.
var ErrNoCluster = errors.New("no Kubernetes answers in the region")

// ErrDisturbed means that a script of faults has events, whose effects cannot be told from those of a run.
var ErrDisturbed = errors.New("the region has events of its own")

// Begin comes before a run.
func (o *Observer) Begin(ctx context.Context) (err error) {
	o.before, err = o.read(ctx)
	if o.before != nil {
		maps.Insert(o.before.addresses, maps.All(o.addresses))
	}
	return err
}

// End returns what the run has done, and those effects that its output has not announced.
func (o *Observer) End(ctx context.Context, output string) (effects, unannounced []Effect, err error) {
	after, err := o.read(ctx)
	if err != nil {
		return nil, nil, err
	}
	o.addresses = after.addresses
	if o.before == nil {
		return nil, nil, ErrNoCluster
	}

	if effects, err = after.cluster.effectsSince(ctx, o.before, after); err != nil {
		return nil, nil, fmt.Errorf("compare the cluster: %w", err)
	}
	said := summaryOf(output)
	for _, e := range effects {
		if !said.announces(e) {
			unannounced = append(unannounced, e)
		}
	}
	return effects, unannounced, nil
}
