package estate

import (
	"reflect"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// Both spellings of a row give the same estate, and an editor underlines neither.
func TestSpellingsOfOneValue(t *testing.T) {
	const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI Lastname, Firstname"
	schema := compiledSchema(t)
	full := fullText(t)
	for _, c := range []struct{ at, written, plain string }{
		{"talos.version", "1.13.5", "v1.13.5"},
		{"talos.snapshot", "AAAAAAAA-2222-4222-8222-222222222222", "aaaaaaaa-2222-4222-8222-222222222222"},
		{"talos.patches", "{all: null, pools: {system: null}}", "{pools: {}}"},
		{"kubernetes.etcd.quota", "1.5 gi", "1536MiB"},
		{"kubernetes.kubelet.extraArgs", "{--max-pods: 200, v: 1.10, fail-swap-on: False}", `{max-pods: "200", v: "1.10", fail-swap-on: "False"}`},
		{"kubernetes.kubelet.extraConfig", "{failSwapOn: no}", "{failSwapOn: false}"},
		{"kubernetes.oidc", "{issuer: 'https://a.example', clientID: 0123456789012345678901}",
			"{issuer: 'https://a.example', clientID: '0123456789012345678901'}"},
		{"network.vpc", "AAAAAAAA-3333-4333-8333-333333333333", "aaaaaaaa-3333-4333-8333-333333333333"},
		{"admin.admitCaller", "no", "false"},
		{"admin.sshKeys", "|\n  " + key + "\n", "['" + key + "']"},
		{"api.names", "K8s.Example.org.", "[k8s.example.org]"},
		{"pools[0]", "{name: system, count: '2', type: em-a116x-ssd, disk: null, metal: {billing: Monthly}}",
			"{name: system, count: 2, type: EM-A116X-SSD, metal: {billing: monthly}}"},
		{"pools[0].disk", "{size: 0.5tb, iops: 15_000}", "{size: 500GB, iops: 15000}"},
		{"pools[0].labels", "{gpu: true, on: no, 1: 010}", `{gpu: "true", "on": "no", "1": "010"}`},
		{"pools[0].taints", "{key: gpu, value: true, effect: noschedule}", `[{key: gpu, value: "true", effect: NoSchedule}]`},
		{"addons.cilium", "{version: v1.20.5, valuesFiles: null}", "{version: 1.20.5}"},
		{"addons.certManager", "{enabled: On, version: 1.21.1}", "{enabled: true, version: v1.21.1}"},
		{"addons.charts[0].values", "{a: yes, b: 'yes', 80: x, y: 0}", "{a: true, b: 'yes', '80': x, 'y': 0}"},
		{"secrets.values", "{TOKEN: null}", "{TOKEN: {}}"},
		{"maintenance.repair", "{replaceAfter: Never}", "{}"},
		{"maintenance.window", "{start: '03:00:00', hours: 2h, days: mon-wed, timeZone: utc}", "{start: '03:00', hours: 2, days: [mon, tue, wed]}"},
		{"maintenance.window.days", "[wed, Saturday - Monday]", "[wed, sat, sun, mon]"},
		{"maintenance.window.timeZone", "america/new_york", "America/New_York"},
		{"gitops", "null", "(removed)"},
		{"backup.etcd.every", "1d", "24h"},
		{"backup.etcd.every", "Daily", "24h"},
		{"backup", "{volumes: true, copies: {every: weekly, check: 2 weeks}}", "{volumes: true, copies: {every: 1w, check: 336h}}"},
		{"tenants", "{pools: [system], quota: {objectSize: 128kB}}", "{pools: [system], quota: {objectSize: 125KiB}}"},
		{"healthChecks[0].timeout", "1h30m", "90m"},
		{"services.buckets[0].versioning", "false", "disabled"},
		{"services.postgres.settings", "{jit: off}", `{jit: "off"}`},
	} {
		full := full
		if c.at == "network.vpc" {
			full = withFirstBootFirewall(t)
		}
		text := mutate(t, full, c.at, c.written)
		got, err := Parse("x", text)
		want, wrong := Parse("x", mutate(t, full, c.at, c.plain))
		if err != nil || wrong != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %s is not %s: %v, %v", c.at, c.written, c.plain, err, wrong)
		}
		if c.at == "addons.charts[0].values" || c.at == "pools[0].labels" {
			continue // JSON has no such keys
		}
		if err := schema.Validate(asJSON(t, text)); err != nil {
			t.Errorf("%s: %s: %v", c.at, c.written, err)
		}
	}
}

func TestAmbiguousValuesNameTheCause(t *testing.T) {
	for _, c := range []struct{ at, value, cause string }{
		{"controlPlane.disk.size", "20", "it has no unit"},
		{"controlPlane.disk.size", "20G", "G is GB to some programs and GiB to others"},
		{"controlPlane.disk.size", "20Gi", "by the decimal gigabyte; write 21GB or 22GB"},
		{"controlPlane.disk.size", "1.000GB", "at most two decimals"},
		{"controlPlane.disk.iops", "5.000", "easily misread"},
		{"controlPlane.count", "'010'", "a whole number"},
		{"kubernetes.version", "1.36", "it has to name one release"},
		{"addons.cilium", "{version: 1.20}", `"1.20" is not one version`},
		{"network.cidr", "172.16.0.0", "CIDR notation"},
		{"backup.etcd.every", "6", "has no unit"},
		{"backup.points.every", "48h", "the longest period is 24h"},
		{"backup", "{volumes: true, copies: {every: 30d}}", "the longest period is 168h"},
		{"backup.points.keep", "7d", "it counts points"},
		{"backup.copies", "true", "`copies: {}`"},
		{"maintenance.window.hours", "90m", "a whole number"},
		{"maintenance.window.start", "'03:00:30'", "it has hours and minutes"},
		{"maintenance.window.days", "mon-mon", "mon-mon"},
		{"tenants", "{pools: [system], quota: {storage: 5Gi}}", "{scw-bssd: 5Gi}"},
		{"backup", "null", "write backup: {enabled: false}"},
		{"pools", "null", "write pools: [] if you want none"},
		{"pools", "{web: {count: 1}}", "it has to be a list"},
		{"pools[0].ephemeral", "null", "write ephemeral: {}"},
		{"services.postgres.users[1].privileges", "null", "a user without this key has all"},
		{"services.secrets[0].tags", "a, b", "it has to be a list"},
		{"admin.cidrs", "null", "is empty"},
		{"dns.edge", "true", "it has to be text"},
		{"kubernetes.apiServer.extraArgs.profiling", "no", "only true and false"},
		{"kubernetes.apiServer.extraArgs", "{v: 1, --v: 2}", "is written twice"},
		{"kubernetes.kubelet.extraConfig.evictionHard", "null", "has no value"},
	} {
		if got := problemsOf(mutate(t, fullText(t), c.at, c.value)); len(got) == 0 || !strings.Contains(got[0].Error(), c.cause) {
			t.Errorf("%s: %s: got %v, want %q", c.at, c.value, got, c.cause)
		}
	}
}

func TestNullStaysInHelmValues(t *testing.T) {
	text := mutate(t, mutate(t, fullText(t), "addons.charts[0].values", "{a: null, b: {c: ~}, d: [null]}"), "gitops.values", "{dex: null}")
	e, err := Parse("x", text)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := e.Addons.Charts[0].Values,
		(map[string]any{"a": nil, "b": map[string]any{"c": nil}, "d": []any{nil}}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := Values([]Setting{Set("dex.enabled", false, "")}, e.OwnValues(ArgoCDName)); !reflect.DeepEqual(got, map[string]any{"dex": nil}) {
		t.Errorf("the chart gets %v", got)
	}
}

func TestSpellDuration(t *testing.T) {
	for text, want := range map[string]string{"6h0m0s": "6h", "360 min": "6h", "1.5H": "90m", "2 days": "48h", "90s": "90s", "1h 1s": "3601s",
		"500ms": "500ms", "0s": "0s", "6": "6", "-1h": "-1h", "999999999d": "999999999d", "1 month": "1 month"} {
		if got := SpellDuration(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestVersionSection(t *testing.T) {
	for text, want := range map[string]string{"1.14.1": "talos v1.14.1", "v1.14.1": "talos v1.14.1", "v1.14": "talos v1.14",
		"v1.36.3": "kubernetes 1.36.3", "1.36.3": "kubernetes 1.36.3", "latest": "kubernetes latest"} {
		if key, spelled := versionSection(text); key+" "+spelled != want {
			t.Errorf("%s: got %s %s, want %s", text, key, spelled, want)
		}
	}
}

func TestSizesMarshalAsWritten(t *testing.T) {
	if got, err := yaml.Marshal([]Size{20 * GB, GiB / 2}); err != nil || string(got) != "- 20GB\n- 512MiB\n" {
		t.Errorf("got %q, %v", got, err)
	}
}

// A row of forms for a field that was renamed would do nothing.
func TestFormsAreOnFields(t *testing.T) {
	fields := map[string]bool{}
	collect(reflect.TypeFor[Estate](), fields, func(_, _ string) {})
	for name := range forms {
		if !fields[name] {
			t.Errorf("%s is no field", name)
		}
	}
}
