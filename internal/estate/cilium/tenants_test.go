package cilium

import (
	"strings"
	"testing"

	"bastide/internal/estate"
)

func TestValuesThatFreeTenants(t *testing.T) {
	for _, c := range []struct {
		values  m
		refused string
	}{
		{m{"policyEnforcementMode": "Never"}, "policyEnforcementMode is Never"},
		{m{"policyEnforcementMode": "always", "policyAuditMode": false, "policyCIDRMatchMode": nil}, ""},
		{m{"policyAuditMode": true}, "policyAuditMode is true"},
		{m{lockdown: false}, lockdown + " is false"},
		{m{lockdown: nil}, lockdown},
		{m{"policyCIDRMatchMode": []any{"pods"}}, "policyCIDRMatchMode"},
		{m{"labels": `k8s:!io\.cilium\.k8s\.namespace\.labels`}, "labels is"},
		{m{"labels": `app !.*tenant`}, "labels is"},
		{m{"labels": `app k8s:!job-name !io\.cilium`}, ""},
		{m{"extraConfig": m{"enable-policy": "never"}}, "extraConfig.enable-policy is never"},
		{m{"extraArgs": []any{"--policy-audit-mode"}}, "remove policy-audit-mode"},
		{m{"extraArgs": []any{"--enable-policy-secrets-sync=true", "--node-labels=a"}}, ""},
		{m{"extraEnv": []any{m{"name": "CILIUM_ENABLE_POLICY", "value": "never"}}}, "remove enable-policy"},
	} {
		e := estateWith("1.20.5", c.values)
		if _, err := Check(e, false); err != nil {
			t.Errorf("%v without tenants: %v", c.values, err)
		}
		e.Tenants = &estate.Tenants{}
		if _, err := Check(e, false); (err == nil) != (c.refused == "") || (err != nil && !strings.Contains(err.Error(), c.refused)) {
			t.Errorf("%v: got %v, want %q", c.values, err, c.refused)
		}
	}
}
