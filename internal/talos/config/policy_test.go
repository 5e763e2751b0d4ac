package config

import (
	"testing"

	"bastide/internal/talos/talostest"
)

func TestAnAuditPolicyMeansWhatItDoesToKubernetes(t *testing.T) {
	e := talostest.Estate(t)
	policy, err := readObject(e, talostest.Write(t, e, "audit.yaml", "apiVersion: audit.k8s.io/v1\nkind: Policy\nomitManagedFields: yes\n---\n"), "", "")
	if on, _ := policy["omitManagedFields"].(bool); err != nil || !on {
		t.Errorf("got %v, %v", policy, err)
	}
}
