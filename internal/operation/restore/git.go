package restore

import (
	"context"

	"bastide/internal/kube/argocd"
	"bastide/internal/operation"
	"bastide/internal/operation/restore/syncpause"
)

// gitQuestion returns the sentences of the confirmation prompt about Argo CD and Flux.
func (r *restore) gitQuestion(ctx context.Context, v *operation.Survey, d *Data) []string {
	if d == nil || len(d.git.Question(nil)) == 0 {
		return nil
	}

	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return d.git.Question(nil)
	}
	defer api.Close()

	var now argocd.Tree
	if v.Etcd.Works() {
		now, _ = argocd.List(ctx, api) // it only adds the current commits
	}
	return d.git.Question(now)
}

// gitResult reads back what the restored cluster has paused.
func gitResult(ctx context.Context, v *operation.Survey, d *Data) (r syncpause.Result) {
	if len(d.git.Question(nil)) == 0 {
		return r
	}

	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return syncpause.Result{Warnings: []string{"could not read whether Argo CD is paused: " + err.Error()}}
	}
	defer api.Close()

	return d.git.ReadBack(ctx, api)
}
