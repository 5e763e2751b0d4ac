package workload

import (
	"context"
	"errors"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
)

// awaitTurn waits until the cluster can do without one more node: the workloads that left other nodes are
// ready again, and the health checks of the file hold.
func (dr *Drainer) awaitTurn(ctx context.Context, api *kube.Client, k kube.Node, say func(text string)) error {
	if !Serves(k) || dr.Restoring { // after a restore, the notes and the workloads are those of the snapshot
		return nil
	}
	w := workloadWait{drainer: dr, api: api, say: say, next: k.Name,
		failure:    k.Name + " is not drained: workloads that left other nodes are not ready again",
		awaited:    func(node string) bool { return node != k.Name && !dr.notes.isAway(node) },
		beforeLook: func(ctx context.Context) error { return dr.uncordonBeforeTurn(ctx, api) }}
	if err := w.wait(ctx); err != nil {
		return err
	}
	return dr.awaitHealth(ctx, api, k.Name, say)
}

// Serves says that workloads lose something if the node goes, so that its drain has to wait for its turn. A node that
// is down does not wait, because that could hold up its repair. Nor does one that an interrupted run or the autoscaler
// has begun to empty.
func Serves(n kube.Node) bool {
	return n.Ready && !n.CordonedHere() && !AutoscalerRemoves(n)
}

// uncordonBeforeTurn gives back the nodes that an interrupted run left cordoned. The pods of the next one need them.
func (dr *Drainer) uncordonBeforeTurn(ctx context.Context, api *kube.Client) error {
	dr.notes.cordons.Lock()
	defer dr.notes.cordons.Unlock()
	nodes, err := api.List[core.Node](ctx)
	if err != nil {
		return err
	}
	for _, item := range nodes {
		_, inFile := dr.node(item.Name)
		_, byThisRun := dr.emptied.Load(item.Name)
		if !inFile || byThisRun || !kube.NodeOf(item).CordonedHere() {
			continue
		}
		// A node that does not answer must not hold up the others.
		if err := dr.uncordon(ctx, api, kube.NodeOf(item), true); err != nil && !errors.Is(err, ErrStaleStatus) {
			return err
		}
	}
	return nil
}

// awaitReturn waits for the workloads of a node that is back, also for those that only this node can run.
func (dr *Drainer) awaitReturn(ctx context.Context, api *kube.Client, node string, say func(text string)) error {
	dr.notes.back(node)
	if !dr.notes.has(node) {
		return nil
	}
	return workloadWait{drainer: dr, api: api, say: say, failure: node + " is back, but its workloads are not ready again",
		changed: true,
		awaited: func(name string) bool { return name == node }}.wait(ctx)
}

// awaitElsewhere waits, before a node is deleted, for those of its workloads that other nodes take. With a removal, it
// fails if no node takes the others.
func (dr *Drainer) awaitElsewhere(
	ctx context.Context, api *kube.Client, node string, r *removal, say func(text string),
) error {
	w := workloadWait{drainer: dr, api: api, say: say, removal: r,
		failure: node + " is not deleted: its workloads are not ready on other nodes", leaving: node,
		awaited: func(name string) bool { return name == node }}
	if r != nil {
		r.emptied = time.Now()
		w.beforeLook = r.noteDisplaced
	}
	return w.wait(ctx)
}

// AwaitReplaced waits for the workloads of the nodes that were deleted, and that this run has created again.
func (dr *Drainer) AwaitReplaced(ctx context.Context, replaced func(node string) bool, say func(text string)) error {
	api, err := dr.Connect()
	if err != nil {
		return err
	}
	defer api.Close()

	err = workloadWait{drainer: dr, api: api, say: say, awaited: replaced, changed: true,
		failure: "the nodes are replaced, but their workloads are not ready again"}.wait(ctx)
	if err != nil {
		return err
	}
	return dr.awaitScheduler(ctx, api)
}
