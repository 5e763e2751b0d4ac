package workload

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Vacancy is the time without pods around a node's reboot. The zero value is for a change without a drain: its
// methods do nothing.
type Vacancy struct {
	drainer *Drainer
	node    string
	api     *kube.Client
	say     func(text string)
	drained bool // false if the node had nothing to lose
}

// Vacate moves a node's pods away. It leaves them if there is no other node, or if the node or the API
// does not work: then there is nothing to save, and the reboot may be the repair. If the reboot repairs the node by
// taking a change back, other workloads and the health checks do not hold it up.
func (dr *Drainer) Vacate(ctx context.Context, n estate.Node, repairs bool, say func(text string)) (*Vacancy, error) {
	api, err := dr.Connect()
	if err != nil {
		return nil, err
	}
	v := &Vacancy{drainer: dr, node: n.Name, api: api, say: say}
	if err := v.empty(ctx, n.Role, repairs); err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}

func (v *Vacancy) empty(ctx context.Context, role estate.Role, repairs bool) error {
	k, _, err := kube.ReadNode(ctx, v.api, v.node)
	if err != nil {
		return ctx.Err()
	}
	if !k.Ready {
		return v.drainer.RetainVolumes(ctx, v.api, v.node)
	}
	alone := len(v.drainer.Nodes) == 1
	if role == estate.RoleControlPlane && !alone && !k.Schedulable && !k.CordonedHere() {
		return outcome.Refuse(k.Name+" is not rebooted: "+Cordoner(k)+" cordoned it",
			"bastide could not tell when it is healthy again", advice.Sayf("run `%s` first", uncordonCommand(k.Name)))
	}
	if !repairs {
		if err := v.drainer.awaitTurn(ctx, v.api, k, v.say); err != nil {
			return err
		}
	}
	if alone {
		return v.drainer.RetainVolumes(ctx, v.api, v.node)
	}
	v.drained = true
	return v.drainer.empty(ctx, v.api, k, v.say)
}

// Uncordon lets the node take pods again if its reboot has not begun, unless a person cordoned it.
func (v *Vacancy) Uncordon(ctx context.Context) error { return v.uncordon(ctx, false) }

// UncordonRebooted is Uncordon after the reboot. It returns ErrStaleStatus until the kubelet has reported.
func (v *Vacancy) UncordonRebooted(ctx context.Context) error { return v.uncordon(ctx, true) }

func (v *Vacancy) uncordon(ctx context.Context, rebooted bool) error {
	// A node that still boots after an interrupted run is not drained again, but has the cordon of that run.
	mayHaveEarlierCordon := rebooted && v.api != nil && len(v.drainer.Nodes) > 1
	if !v.drained && !mayHaveEarlierCordon {
		return nil
	}

	k, _, err := kube.ReadNode(ctx, v.api, v.node)
	if err != nil && !v.drained {
		return ctx.Err() // the API may not have worked before the reboot either
	}
	if err != nil {
		return outcome.Fail(v.node+" could not be uncordoned", "", "run the command again").Because(err)
	}

	return v.drainer.uncordon(ctx, v.api, k, rebooted)
}

// AwaitReturn waits until the workloads that left the node are ready again. Call it when the node is back.
func (v *Vacancy) AwaitReturn(ctx context.Context) error {
	if v.api == nil {
		return nil
	}
	return v.drainer.awaitReturn(ctx, v.api, v.node, v.say)
}

// Close ends the vacancy, also after a failure. From then on, the drain of another node waits for the node's workloads.
func (v *Vacancy) Close() {
	if v.api != nil {
		v.api.Close()
		v.drainer.notes.back(v.node)
	}
}
