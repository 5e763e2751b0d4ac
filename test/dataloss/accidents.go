package dataloss

import (
	"context"
	"net/http"
	"slices"

	"bastide/test/dataloss/ledger"
)

const persistentVolumes = "/api/v1/persistentvolumes"

// setReclaimPolicy decides whether the volume of a claim outlives it.
func (s stores) setReclaimPolicy(ctx context.Context, volume ledger.Store, policy string) error {
	name := s.get(ctx, claimURI(volume)).Spec.VolumeName
	if name == "" {
		return errImpossible
	}
	return expect(s.Kubernetes(ctx, http.MethodPatch, persistentVolumes+"/"+name,
		`{"spec": {"persistentVolumeReclaimPolicy": "`+policy+`"}}`))
}

// awaitDriver waits until the storage driver has deleted the released volumes, so that no command is blamed for that.
func (s stores) awaitDriver(ctx context.Context) error {
	return until(ctx, func() bool {
		return !slices.ContainsFunc(s.get(ctx, persistentVolumes).Items, func(v object) bool {
			return v.Status.Phase == "Released" && v.Spec.PersistentVolumeReclaimPolicy == "Delete"
		})
	})
}

// lose returns when the accident has had its effects.
func (s stores) lose(ctx context.Context, what string, volume ledger.Store) error {
	switch what {
	case "database":
		instance := decode(s.Region(ctx, http.MethodGet, instances, "")).Instances[0].ID
		if s.instances != nil {
			instance = s.instances.InUse()
		}
		return until(ctx, func() bool { // the instance may be busy
			return expect(s.Region(ctx, http.MethodDelete, instances+"/"+instance+"/databases/"+database, "")) == nil
		})
	case "namespace":
		s.Kubernetes(ctx, http.MethodDelete, shop, "")
		return until(ctx, func() bool { return s.get(ctx, shop).status == http.StatusNotFound })
	case "application":
		s.Kubernetes(ctx, http.MethodDelete, workloads+"/"+string(volume), "")
		return expect(s.Kubernetes(ctx, http.MethodDelete, claimURI(volume), ""))
	case "claim":
		s.Kubernetes(ctx, http.MethodDelete, claimURI(volume), "")
		s.Kubernetes(ctx, http.MethodDelete, shop+"/pods/"+string(volume)+"-0", "")
		return s.awaitEmpty(ctx, volume)
	}
	id, _ := s.volumeID(ctx, volume)
	return until(ctx, func() bool {
		for _, server := range decode(s.Region(ctx, http.MethodGet, servers, "")).Servers { // an edit can add a pool
			s.Region(ctx, http.MethodPost, servers+"/"+server.ID+"/detach-volume", `{"volume_id": "`+id+`"}`)
		}
		s.Region(ctx, http.MethodDelete, "/block/v1/zones/fr-par-1/volumes/"+id, "")
		return s.readVolume(ctx, volume) == ledger.Gone
	})
}
