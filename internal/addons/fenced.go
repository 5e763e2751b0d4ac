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
	if len(fenced) > 0 {
		r.skippedFenced.Store(true)
	}
	return len(fenced) > 0
}

// FencedDatabases returns a line for each fenced database, with its next step. It reports a failure to read only
// after a restore, or if a rollout has not waited because of one.
func (l *Layer) FencedDatabases(ctx context.Context) (lines []string) {
	if l == nil || l.API == nil {
		return nil
	}

	api, err := l.API()
	var fenced []cnpg.Fenced
	if err == nil {
		defer api.Close()
		fenced, err = cnpg.ListFenced(ctx, api, "")
	}
	if expectsOne := l.Lost != nil || l.skippedFenced.Load(); err != nil && expectsOne {
		return []string{"could not check whether a database is fenced: " + err.Error()}
	}

	for _, d := range fenced {
		lines = append(lines, "the database "+d.Title+" is fenced, so its namespace might not be ready; "+d.Next.Text)
	}
	return lines
}
