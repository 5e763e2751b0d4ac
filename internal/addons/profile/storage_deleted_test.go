package profile

import (
	"testing"

	"bastide/internal/estate"
)

func TestTheBindingHasTheQuotaOfUnlistedTenants(t *testing.T) {
	limited := &estate.Tenants{Quota: &estate.Quota{Storage: map[string]estate.Size{"a": 20, "b": 30}}}
	for tenants, want := range map[*estate.Tenants]string{nil: "", {}: "", limited: "50"} {
		e := &estate.Estate{Tenants: tenants}
		e.Scaleway.Zones = []string{"fr-par-1"}
		e.Addons.Storage = estate.Storage{Enabled: new(true), KeepDeleted: "168h"}

		objects, err := Objects(e, estate.StorageName, Facts{})
		got := ""
		for _, o := range objects {
			got += o.GetAnnotations()["bastide/tenant-storage"]
		}
		if err != nil || got != want {
			t.Errorf("got %q and %v, want %q", got, err, want)
		}
	}
}
