package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// evictionsAtOnce is how many evictions a drain asks for side by side; kubectl asks for all. The API server keeps
// each budget whatever their order is.
const evictionsAtOnce = 16

// evictAll asks for the evictions that are due, and says whether one was accepted.
func (d *draining) evictAll(ctx context.Context) (accepted bool, err error) {
	retry := time.Now().After(d.retry)
	if retry {
		d.retry = time.Now().Add(min(pause, d.drainer.Limits.Drain/4))
	}
	var due []pod
	for _, p := range d.left {
		if _, deleted := d.deleted[p.UID]; deleted {
			continue
		}
		if p.DeletionTimestamp != nil {
			delete(d.refused, p.UID)
		}
		if d.asked[p.UID] || p.DeletionTimestamp != nil || (d.refused[p.UID] != nil && !retry) {
			continue
		}
		due = append(due, p)
	}
	for pods := range slices.Chunk(due, evictionsAtOnce) {
		some, err := d.evict(ctx, pods)
		if err != nil || ctx.Err() != nil {
			return false, err
		}
		accepted = accepted || some
	}
	return accepted, nil
}

// evict asks for some evictions at once, and notes the answers.
func (d *draining) evict(ctx context.Context, pods []pod) (accepted bool, _ error) {
	answers := make([]error, len(pods))
	var calls sync.WaitGroup
	for i, p := range pods {
		calls.Go(func() { answers[i] = d.api.Evict(ctx, p.Pod) })
	}
	calls.Wait()
	for i, p := range pods {
		switch err := answers[i]; {
		case ctx.Err() != nil:
			return false, nil
		case err == nil, apierrors.IsNotFound(err):
			delete(d.refused, p.UID)
			d.asked[p.UID] = true
			accepted = true
		case d.tenants.Limited(p.Namespace): // whatever the reason is, it counts only until the tenant's time is over
			d.refused[p.UID] = err
		case strings.Contains(err.Error(), "more than one PodDisruptionBudget"):
			return false, outcome.Fail(d.node.Name+" was not emptied", fmt.Sprintf("cannot evict %s: %s", p, kube.Why(err)),
				advice.Sayf("let only one of them select the pod (`%s`), then %s",
					advice.Kubectl("get", "poddisruptionbudgets", "-n", p.Namespace),
					d.drainer.again().And(d.tenants.timeoutAdvice(p.Namespace))))
		case apierrors.IsForbidden(err) && !apierrors.HasStatusCause(err, core.NamespaceTerminatingCause):
			return false, outcome.Fail(d.node.Name+" was not emptied", "",
				advice.Sayf("check why the eviction was refused, then %s", d.drainer.again())).Because(err)
		default:
			d.refused[p.UID] = err
		}
	}
	return accepted, nil
}
