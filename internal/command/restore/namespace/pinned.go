package namespace

import (
	"context"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
)

// needsOldName reports whether a claim's manifest names its PersistentVolume, and no earlier run has reserved another.
func (s *Survey) needsOldName(ctx context.Context, c claim) (bool, error) {
	if c.from == nil || !pinned(c.Object, "volumeName") {
		return false, nil
	}

	name := s.uniqueName(c.Object, *c.from)
	reserved, err := s.API.Find(ctx, reference("v1", "PersistentVolume", "", name))
	if err != nil {
		return false, unread("the PersistentVolume "+name, err)
	}
	return reserved == nil, nil
}

// createUnderOldName creates a PersistentVolume with the name of the old one. If that name is taken, it accepts only
// the object that an earlier run of this restore has created.
func (s *Survey) createUnderOldName(ctx context.Context, c claim, v core.PersistentVolume) error {
	reclaim.StandFor(&v, s.uniqueName(c.Object, *c.from))
	if err := s.API.Post(ctx, kube.PersistentVolumes.Path()+"?fieldManager="+manager, v); !apierrors.IsAlreadyExists(err) {
		return err
	}

	var have core.PersistentVolume
	if err := s.API.Get(ctx, kube.PersistentVolumes.Named(v.Name), &have); err != nil {
		return err
	}
	if have.Annotations[reclaim.StandsForAnnotation] == v.Annotations[reclaim.StandsForAnnotation] {
		return nil
	}

	return outcome.Fail("the claim "+c.GetName()+" cannot get a new PersistentVolume with the name "+v.Name,
		"something else has created one meanwhile", "run the command again for a new plan")
}

// describePinned says which manifests the user has to change, because they name a volume or a source that is gone.
func (s *Survey) describePinned() (lines []string) {
	for _, c := range s.claims {
		if c.from == nil && c.lost == "" {
			continue
		}

		if c.sameName {
			lines = append(lines, "the new volume of "+c.GetName()+" keeps the name "+c.old.Name+
				"; if your manifests have that PersistentVolume too, replace it there with the new one")
		} else if pinned(c.Object, "volumeName") {
			lines = append(lines, "the claim "+c.GetName()+" does not get the PersistentVolume "+c.old.Name+
				"; change volumeName in its manifest afterwards, or the next apply fails")
		}

		if c.lost != "" && object.Text(c.Object, "spec", "dataSourceRef", "name") != "" {
			lines = append(lines, "the claim "+c.GetName()+" begins without its data source; "+
				"remove that from its manifest, or the next apply fails")
		}
	}
	return lines
}
