package estate

import (
	"maps"
	"strings"
	"testing"
)

const tenantPools = "[{name: web, count: 1, type: PLAY2-MICRO}, {name: box, count: 1, type: PLAY2-MICRO, " +
	`extensions: [siderolabs/gvisor, siderolabs/kata-containers], labels: {bastide/kvm: "yes"}}]`

// parseTenants reads a private estate with the pool box, and more fields in its section tenants.
func parseTenants(t *testing.T, fields string, changes ...string) (*Estate, error) {
	t.Helper()
	base := []string{"pools", tenantPools, "tenants", "{pools: [box], " + fields + "}"}
	return Parse(FileName, withHosts(t, "private", append(base, changes...)...))
}

func validTenants(t *testing.T, fields string, changes ...string) *Estate {
	t.Helper()
	e, err := parseTenants(t, fields, changes...)
	if err != nil {
		t.Fatalf("%s: %v", fields, err)
	}
	return e
}

func hintOfWarning(e *Estate, path string) string {
	for _, w := range e.Warnings() {
		if w.Path == path {
			return w.Hint
		}
	}
	return ""
}

func TestCPUAsPeopleWriteIt(t *testing.T) {
	for text, want := range map[string]CPU{"2": 2000, "2.0": 2000, "0.5": 500, ".25": 250, "500m": 500, "500 m": 500, "0.001": 1} {
		got, ok := ParseCPU(text)
		again, _ := ParseCPU(got.String())
		if !ok || got != want || again != want {
			t.Errorf("%q is %v, want %v", text, got, want)
		}
	}
	for _, text := range []string{"", "500M", "0,5", "-1", "0.0005", "1e3", "2Gi", "0.5m"} {
		if got, ok := ParseCPU(text); ok {
			t.Errorf("%q is taken as %v", text, got)
		}
	}
}

func TestATenantsOwnQuotaWinsFieldByField(t *testing.T) {
	e := validTenants(t, "quota: {cpu: 4, memory: 8Gi, storage: {fast: 10GB, slow: 5GB}, objects: {jobs: 7, secrets: 9}}, "+
		"defaultLimits: {cpu: 1}, namespaces: [{name: plain}, "+
		"{name: own, quota: {memory: 1Gi, pods: 0, storage: {fast: 0GB}, objects: {jobs.batch: 0}}, defaultLimits: {memory: 1GB}}]")
	own := e.Tenants.Of("own")
	q := own.Quota
	if q.CPU != 4*Core || q.Memory != GiB || *q.Pods != 0 || q.EphemeralStorage != ModestQuota().EphemeralStorage {
		t.Errorf("the quota is %+v", q)
	}
	if !maps.Equal(q.Storage, map[string]Size{"slow": 5 * GB}) || q.Objects["jobs.batch"] != 0 || q.Objects["secrets"] != 9 {
		t.Errorf("the storage is %v, and the objects are %v", q.Storage, q.Objects)
	}
	if want := (Limits{Core, GB, ModestLimits().EphemeralStorage}); *own.DefaultLimits != want {
		t.Errorf("the limits are %+v, want %+v", own.DefaultLimits, want)
	}
	if q := e.Tenants.Of("plain").Quota; q.Memory != 8*GiB || q.Storage["fast"] != 10*GB || q.Objects["jobs.batch"] != 7 {
		t.Errorf("the other tenant's quota is %+v", q)
	}
	plain := validTenants(t, "namespaces: [{name: plain}, {name: own, quota: {}}]").Tenants.Of("plain")
	if plain.Quota != nil || plain.DefaultLimits != nil {
		t.Errorf("a tenant for which the file has no quota gets %+v", plain)
	}
}

func TestAQuotaHasRoomForKata(t *testing.T) {
	const small = "quota: {cpu: 400m}, runtime: "
	validTenants(t, small+"gvisor")
	_, err := parseTenants(t, small+"kata")
	if err == nil || !strings.Contains(err.Error(), "Kata adds 250m") || !strings.Contains(err.Error(), "lower tenants.defaultLimits.cpu") {
		t.Fatalf("got %v", err)
	}
	validTenants(t, small+"kata, defaultLimits: {cpu: 150m}")
}

// Each warning has a line that ends it.
func TestWarningsAboutTenants(t *testing.T) {
	const listed = "namespaces: [{name: acme}]"
	for path, before := range map[string]string{"tenants.quota": listed, "tenants.namespaces": "internet: true"} {
		parts := strings.Split(hintOfWarning(validTenants(t, before), path), "`")
		if len(parts) != 3 {
			t.Fatalf("%s: the hint is %q", path, parts)
		}
		if hint := hintOfWarning(validTenants(t, before+", "+parts[1]), path); hint != "" {
			t.Errorf("%s: after the advice: %s", path, hint)
		}
	}
	const oidc = "{issuer: 'https://login.example.org', clientID: kubernetes}"
	for _, c := range []struct {
		fields, path, hint string
		changes            []string
	}{
		{listed, "tenants.pools", "`count: 1` in the pool box", []string{"pools[1].count", "0"}},
		{listed, "tenants.pools", "", []string{"pools[1].count", "0", "pools[1].maxCount", "2"}},
		{"quota: {storage: {a: 1GB}}, namespaces: [{name: a, quota: {storage: null}}]", "tenants.namespaces[0].quota.storage", "{a: 0GB}", nil},
		{"quota: {storage: {a: 1GB}}, namespaces: [{name: a, quota: {}}]", "tenants.namespaces[0].quota.storage", "", nil},
		{"quota: {cpu: 2000}, defaultLimits: {cpu: 250}", "tenants.defaultLimits.cpu", "250m", nil},
		{"defaultLimits: {cpu: 250m}", "tenants.defaultLimits.cpu", "", nil},
		{"defaultLimits: {memory: 256Gi}", "tenants.defaultLimits.memory", "256Mi", nil},
		{"quota: {cpu: 010}", "tenants.quota.cpu", "such as 2", nil},
		{"quota: {cpu: 0.5}", "tenants.quota.cpu", "", nil},
		{"quota: {objects: {lease.coordination.k8s.io: 2}}", `tenants.quota.objects["lease.coordination.k8s.io"]`, "mean leases.", nil},
		{listed, "edge.pools", "name pools", []string{"edge.pools", "[]"}},
		{"quota: {storage: {scw-bssd-retain: 1GB}}", "tenants.quota.storage.scw-bssd-retain", "write scw-bssd instead", nil},
		{"quota: {storage: {scw-bsd: 1GB}}", "tenants.quota.storage.scw-bsd", "did you mean scw-bssd?", nil},
		{"quota: {storage: {scw-bssd: 1GB}}", "tenants.quota.storage.scw-bssd", "", nil},
		{"namespaces: [{name: a, groups: [acme]}]", "tenants.namespaces[0].groups[0]", `"oidc:acme"`, []string{"kubernetes.oidc", oidc}},
		{"namespaces: [{name: a, groups: ['oidc:acme']}]", "tenants.namespaces[0].groups[0]", "", []string{"kubernetes.oidc", oidc}},
	} {
		hint := hintOfWarning(validTenants(t, c.fields, c.changes...), c.path)
		if (hint == "") != (c.hint == "") || !strings.Contains(hint, c.hint) {
			t.Errorf("%+v: the hint is %q", c, hint)
		}
	}
}

func TestSizesOfTenants(t *testing.T) {
	for text, want := range map[string]Size{"0": 0, "1.2Gi": 1229 * MiB, "0.5Mi": 512 * KiB, "128 kib": 128 * KiB, "1.5GB": 1500 * MB} {
		got, err := parseTenantSize(text)
		if err != nil || got != want {
			t.Errorf("%q is %v, want %v: %v", text, got, want, err)
		}
	}
	for _, text := range []string{"1", "128K", "99999999999.1Ti"} {
		if got, err := parseTenantSize(text); err == nil {
			t.Errorf("%q is taken as %v", text, got)
		}
	}
}

func TestKindsOfTenants(t *testing.T) {
	const kind = "widgets.example.org"
	for _, c := range []struct {
		shared, own string
		given       bool
		limit       int
	}{
		{"objects: {K: 5}", "", false, 5},
		{"kinds: {K: 5}", "", true, 5},
		{"kinds: {K: 5}", "kinds: {K: 0}", false, 0},
		{"kinds: {K: 5}", "objects: {K: 2}", true, 2},
		{"", "objects: {K: 2}, kinds: {K: 7}", true, 7},
	} {
		fields := "quota: {" + c.shared + "}, namespaces: [{name: a, quota: {" + c.own + "}}]"
		q := validTenants(t, strings.ReplaceAll(fields, "K", kind)).Tenants.Of("a").Quota
		if _, given := q.Kinds[kind]; given != c.given || q.Objects[kind] != c.limit {
			t.Errorf("%+v: the kinds are %v, and the limit is %d", c, q.Kinds, q.Objects[kind])
		}
	}
	for _, entry := range []string{"'*.example.org': 1", "deployments.apps: 1", kind + ": -1"} {
		if _, err := parseTenants(t, "quota: {kinds: {"+entry+"}}"); err == nil {
			t.Errorf("%s is taken", entry)
		}
	}
}
