package addons

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/object"
	"bastide/internal/addons/restored"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/workload/cnpg"
)

// awaitsLeftOutStorage reports whether a workload has a pod that waits with a claim, while a restore leaves the storage
// add-on out. Nothing in this run can repair the driver, and the result says so. After an error it reports false.
func (r *rollout) awaitsLeftOutStorage(ctx context.Context, workload *kube.Object) bool {
	leftOut := r.restores() && findAddOn(r.all, estate.StorageName).missing != nil
	if !leftOut || !object.SelectsPods(workload) {
		return false
	}

	pods, _ := object.Pods(ctx, r.api, workload)
	return slices.ContainsFunc(pods, func(p core.Pod) bool {
		return p.Status.Phase == core.PodPending && len(kube.ClaimsOf(&p)) > 0
	})
}

// awaitsFencedDatabase reports whether an object is in the namespace of a database that a restore has fenced. Neither
// that database nor its clients can become ready until the user acts, and status says so. After a failure to read, the
// rollout keeps waiting.
func (r *rollout) awaitsFencedDatabase(ctx context.Context, have *kube.Object) bool {
	if have.GetNamespace() == "" || have.GetNamespace() == "kube-system" {
		return false
	}

	fenced, _ := cnpg.ListFenced(ctx, r.api, have.GetNamespace())
	if len(fenced) > 0 {
		r.skippedFenced.Store(true)
	}
	return len(fenced) > 0
}

// NotAwaited returns a line for each workload or database that is down, although no rollout has waited for it. The
// layer may be nil.
func (l *Layer) NotAwaited(ctx context.Context) []string {
	if l == nil || l.API == nil {
		return nil
	}
	afterRestore := l.Lost != nil || len(l.Abandoned) > 0 || l.skippedFenced.Load()
	api, err := l.API()
	if err != nil && afterRestore {
		return []string{advice.Sayf("could not check which workloads are down: %s; run `%s`", err.Error(),
			advice.Bastide("status", advice.Env)).Text}
	}
	if err != nil {
		return nil
	}
	defer api.Close()
	return slices.Concat(l.Lost.Lines(ctx, api), restored.DownPods(ctx, api, l.Abandoned),
		restored.FencedDatabases(ctx, api, afterRestore))
}
