package profile

import (
	"time"

	"bastide/internal/estate"
)

// deletedVolumes are the values of storage_deleted.yaml.
type deletedVolumes struct {
	Period  time.Duration
	Tenants map[string]int64
	HasPod  bool

	Unlisted int64 // the storage quota of other tenants
}

func deletedVolumesOf(e *estate.Estate) deletedVolumes {
	return deletedVolumes{e.Addons.Storage.KeepsDeletedFor(), e.Tenants.StorageQuotas(), e.Maintenance.InCluster,
		e.Tenants.UnlistedStorageQuota()}
}
