package namespace

import (
	"context"
	"slices"

	"bastide/internal/command/restore/syncpause"
	"bastide/internal/kube"
)

// Git finds the GitOps controllers that manage the objects to restore.
func (s *Survey) Git(ctx context.Context) (syncpause.Plan, error) {
	created := slices.Clone(s.missing)
	var withData []*kube.Object
	for _, c := range s.claims {
		created = append(created, c.Object)
		if c.hasData() {
			withData = append(withData, c.Object)
		}
	}

	if s.live == nil {
		created = append(created, s.Content.namespace)
	}
	return syncpause.ForNamespace(ctx, s.API, s.name(), created, withData)
}

// Git finds the GitOps controllers that would prune the claims.
func (s *SwapSurvey) Git(ctx context.Context) (syncpause.Plan, error) {
	var existing, missing []*kube.Object
	for _, x := range s.exchanges {
		if x.Beside || x.note.Claim == nil {
			continue
		}

		claim := reference("v1", "PersistentVolumeClaim", s.Namespace, x.Claim)
		claim.SetLabels(x.note.Claim.Labels)
		claim.SetAnnotations(x.note.Claim.Annotations)
		if s.have.claim(x.Claim) == nil {
			missing = append(missing, claim)
		} else {
			existing = append(existing, claim)
		}
	}
	return syncpause.ForClaims(ctx, s.API, existing, missing)
}
