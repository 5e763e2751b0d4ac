package status

import (
	"context"

	"bastide/internal/kube"
	"bastide/internal/outcome/problem"
	"bastide/internal/workload/cnpg"
)

func listFenced(ctx context.Context, api *kube.Client) ([]cnpg.Fenced, error) {
	return cnpg.ListFenced(ctx, api, "")
}

// fencedDatabases reports the CloudNativePG databases that a restore has fenced.
func (j *judge) fencedDatabases() {
	for _, d := range j.fenced {
		f := newFinding(rankRest, problem.DatabaseFenced, "the database "+d.Title,
			"the database "+d.Title+" is down, because a restore has fenced it to protect its WAL archive")
		j.add(f.advise(d.Next))
	}
}
