package estate

import (
	"cmp"
	"time"
)

// KeepsDeletedFor returns how long the volume of a deleted claim stays, or 0 if it does not.
func (s Storage) KeepsDeletedFor() time.Duration {
	if !s.On() {
		return 0
	}

	d, _ := time.ParseDuration(s.KeepDeleted) // validation has checked it
	return d
}

func validateKeepDeleted(s *source, storage Storage) {
	const path = "addons.storage.keepDeleted"
	const longest = 365 * 24 * time.Hour

	d, _ := time.ParseDuration(storage.KeepDeleted)
	if storage.KeepDeleted != "" && (d < time.Hour || d > longest) {
		s.refuse(path, quoted(storage.KeepDeleted)+" is not a time from 1h to 365d",
			"the volume of a deleted claim can be recovered for that long",
			"write a time such as 7d, or never to let volumes go with their claims")
	}
}

// StorageQuotas returns the bytes that each listed tenant may claim, or 0 without a storage quota. t may be nil.
func (t *Tenants) StorageQuotas() map[string]int64 {
	quotas := map[string]int64{}
	for _, tenant := range cmp.Or(t, &Tenants{}).Namespaces {
		quotas[tenant.Name] = storageOf(t.Of(tenant.Name).Quota)
	}
	return quotas
}

// UnlistedStorageQuota is the same for a tenant that the file does not list. t may be nil.
func (t *Tenants) UnlistedStorageQuota() int64 { return storageOf(cmp.Or(t, &Tenants{}).Quota) }

func storageOf(q *Quota) (bytes int64) {
	for _, size := range cmp.Or(q, &Quota{}).Storage {
		bytes += int64(size)
	}
	return bytes
}
