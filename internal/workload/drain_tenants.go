package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
)

// The pods of tenants are evicted like all others until tenants.drainTimeout is over. Then the drain deletes those that
// are left, and waits Limits.Shutdown for them to end. What is still there stops with the node. The drain never
// removes a finalizer, and never deletes a pod by force: a StatefulSet would start a second pod with the same data.

// lookInTime is look, with a time limit that counts only once the tenants have left. The owner's pods may have to wait
// for theirs, as those of a storage system wait for the last user of a volume.
func (d *draining) lookInTime(ctx context.Context) (bool, error) {
	if done, err := d.look(ctx); done || err != nil || d.tenants.timeout == 0 {
		return done, err
	}
	if d.apiErr == nil && slices.ContainsFunc(d.left, func(p pod) bool { return d.tenants.Limited(p.Namespace) }) {
		d.tenantSeen = time.Now()
		return false, nil
	}
	if time.Since(d.tenantSeen) < d.drainer.Limits.Drain {
		return false, nil
	}
	if err := d.expired(ctx, time.Since(d.begun).Round(time.Second)); err != nil {
		return false, err
	}
	return true, nil
}

// tenantsTime is the longest that tenants can add to a drain.
func (d *draining) tenantsTime() time.Duration {
	timeout := d.drainer.Tenants.Drain()
	if timeout == 0 {
		return 0
	}
	return timeout + d.drainer.Limits.Shutdown + 2*d.drainer.Limits.Call // the deletion and the last look take time too
}

// overdue says that a pod is a tenant's, and that its time to leave is over.
func (d *draining) overdue(p pod) bool {
	return d.tenants.Limited(p.Namespace) && time.Since(d.begun) >= d.tenants.timeout
}

// ignores says that the drain does not wait for a tenant's pod any more.
func (d *draining) ignores(p pod) bool {
	if !d.tenants.Limited(p.Namespace) {
		return false
	}
	deletedAt, deleted := d.deleted[p.UID]
	return p.onlyFinalizersLeft() || (deleted && time.Since(deletedAt) >= d.drainer.Limits.Shutdown)
}

// deleteOverdue deletes the pods of tenants whose time is over, which asks no budget. It shortens the grace period of
// those that were evicted and still run. A failure stops nothing, because the pod ends with the node.
func (d *draining) deleteOverdue(ctx context.Context) {
	var deleted []string
	for _, p := range d.left {
		_, tried := d.deleted[p.UID]
		if !d.overdue(p) || (tried && d.refused[p.UID] == nil) {
			continue
		}
		if !tried {
			d.deleted[p.UID] = time.Now()
		}
		switch err := d.api.DeletePod(ctx, p.Namespace, p.Name, p.UID, p.graceWithin(d.drainer.Limits.Shutdown)); {
		case err == nil:
			deleted = append(deleted, p.String())
			delete(d.refused, p.UID)
		case apierrors.IsNotFound(err), apierrors.IsConflict(err): // it has just left
			delete(d.refused, p.UID)
		default:
			d.refused[p.UID] = err
			d.drainer.Warn(fmt.Sprintf("the tenant's pod %s could not be deleted, and may stop with %s: %s", p, d.node.Name,
				kube.Why(err)))
		}
	}
	if len(deleted) > 0 {
		d.drainer.Warn(fmt.Sprintf("deleted the pods of tenants that had not left %s after %s (tenants.drainTimeout): %s",
			d.node.Name, d.tenants.timeout, strings.Join(deleted, ", ")))
	}
}
