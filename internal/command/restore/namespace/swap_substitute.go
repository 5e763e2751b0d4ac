package namespace

import (
	"context"

	"github.com/google/uuid"

	"bastide/internal/kube/reclaim"
)

// substituteName returns the name of the PersistentVolume that takes over the volume of a deleted one. Kubernetes binds
// no claim to an object that is being deleted, and nothing can take that deletion back.
func substituteName(deleted string) string {
	return "pvc-" + uuid.NewSHA1(uuid.Nil, []byte("substitute/"+deleted)).String()
}

// nameInUse returns the name under which a claim can get the data of a PersistentVolume.
func (s *Storage) nameInUse(name string) string {
	v := s.volume(name)
	deleted := v != nil && v.DeletionTimestamp != nil
	begun := (v == nil || deleted) && s.volume(substituteName(name)) != nil
	if begun || (deleted && reclaim.IsWaiting(v)) {
		return substituteName(name)
	}
	return name
}

func (x *exchange) needsSubstitute() bool { return x.Volume != "" && x.target != x.Volume }

// dismissDeleted lets the deletion of a substituted PersistentVolume complete, while its volume at Scaleway is kept.
func (s *SwapSurvey) dismissDeleted(ctx context.Context, x *exchange) error {
	if !x.needsSubstitute() {
		return nil
	}
	return unlessGone(s.editVolume(ctx, x.Volume, reclaim.Replace))
}
