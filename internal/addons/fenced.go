package addons

import (
	"context"

	"bastide/internal/kube"
	"bastide/internal/workload/cnpg"
)

// awaitsFencedDatabase reports whether an object is in the namespace of a database that a restore has fenced. Neither
// that database nor its clients can become ready until the user acts, and status says so. After a failure to read, the
// rollout keeps waiting.
func (r *rollout) awaitsFencedDatabase(ctx context.Context, have *kube.Object) bool {
	if have.GetNamespace() == "" || have.GetNamespace() == "kube-system" {
		return false
	}

	fenced, _ := cnpg.ListFenced(ctx, r.api, have.GetNamespace())
	return len(fenced) > 0
}
