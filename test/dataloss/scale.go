package dataloss

import (
	"context"
	"fmt"
	"net/http"

	"bastide/test/dataloss/ledger"
)

// scale stops or starts the StatefulSet of a claim. Users leave it alone during a restore, which scales it too.
func (p *Player) scale(ctx context.Context, s ledger.Store, replicas int) error {
	now := p.ledger.Last()
	uri := workloads + "/" + string(s)
	has := p.stores.get(ctx, uri).Spec.Replicas
	if has == nil || *has == replicas || now.Volumes[s] == "" || !now.Serving || p.ledger.Restoring() {
		return errImpossible
	}

	patch := fmt.Sprintf(`{"spec": {"replicas": %d}}`, replicas)
	if err := expect(p.Kubernetes(ctx, http.MethodPatch, uri, patch)); err != nil {
		return err
	}
	return p.happened(ctx)
}

// stopped returns the claims whose StatefulSet has no replicas.
func (s stores) stopped(ctx context.Context) map[ledger.Store]bool {
	all := map[ledger.Store]bool{}
	for _, v := range volumes {
		replicas := s.get(ctx, workloads+"/"+string(v)).Spec.Replicas
		all[v] = replicas != nil && *replicas == 0
	}
	return all
}
