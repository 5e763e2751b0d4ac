package estate

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// shortest sets no safeguard.
const shortest = `apiVersion: bastide/v1
kind: Estate
name: tiny
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-2]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {version: v1.14.9}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
admin: {cidrs: [198.51.100.7/32], sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI]}
controlPlane: {type: PLAY2-NANO}
`

const (
	offSite     = "{endpoint: https://s3.example.net, region: eu-west-1, bucket: copies}"
	withBucket  = "services: {buckets: [{name: tiny-uploads}]}\n"
	withHost    = "pools: [{name: web, count: 1, type: PLAY2-MICRO}]\nedge: {hosts: [{name: a.example.org, external: true}]}\n"
	withTenants = "pools: [{name: web, count: 1, type: PLAY2-MICRO, extensions: [siderolabs/gvisor]}]\n" +
		"tenants: {pools: [web], quota: {}, namespaces: [{name: acme}]}\n"
)

func withDatabase(size string) string {
	return "services: {postgres: {type: DB-DEV-S, volume: {size: " + size + "}, databases: [app], users: [{name: app}]}}\n"
}

func parsed(t *testing.T, text []byte) *Estate {
	t.Helper()
	e, err := Parse("x", text)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestASafeguardIsOnUntilTheFileSwitchesItOff(t *testing.T) {
	t.Parallel()
	first := func(e *Estate) Node { return e.Nodes()[0] }
	for _, c := range []struct {
		field, off, section string
		on                  func(*Estate) bool
	}{
		{"backup.enabled", "false", "", (*Estate).KeepsCopies},
		{"backup.volumes", "false", "", (*Estate).TakesPoints},
		{"backup.postgres", "false", withDatabase("585GB"), (*Estate).DumpsDatabases},
		{"backup.points.daily", "0", "", func(e *Estate) bool { return e.Backup.Points.Daily == 4 }},
		{"backup.points.weekly", "0", "", func(e *Estate) bool { return e.Backup.Points.Weekly == 3 }},
		{"backup.holdAddOns", "false", "", (*Estate).HoldsAddOns},
		{"maintenance.inCluster", "false", "", (*Estate).PushesPodImage},
		{"maintenance.snapshots", "false", "", func(e *Estate) bool { return e.Maintenance.Snapshots }},
		{"maintenance.defragment", "false", "", func(e *Estate) bool { return e.Maintenance.Defragment }},
		{"addons.storage.keepDeleted", "never", "", func(e *Estate) bool { return e.Addons.Storage.KeepsDeletedFor() == 7*24*time.Hour }},
		{"store.policy", "false", withBucket, func(e *Estate) bool { return slices.Contains(e.Excluded(), "tiny-objects") }},
		{"store.policy", "false", "backup: {copies: {}}\nstore: {replica: " + offSite + "}\n", func(e *Estate) bool { return e.Store.HasPolicy() }},
		{"talos.diskEncryption", "false", "", func(e *Estate) bool { return e.Encrypts(first(e)) }},
		{"talos.workloadIsolation", "false", "", func(e *Estate) bool { return e.Isolates(first(e)) }},
		{"talos.firstBootFirewall", "false", "", (*Estate).GuardsFirstBoot},
		{"network.preferPrivateRoute", "false", "", (*Estate).PrefersPrivateRoute},
		{"services.postgres.encrypted", "false", withDatabase("10GB"), func(e *Estate) bool { return e.Services.Postgres.Encrypted }},
		{"edge.traefik.retry", "false", withHost, func(e *Estate) bool { return e.Edge.Traefik.Retry }},
		{"tenants.drainTimeout", "never", withTenants, func(e *Estate) bool { return e.Tenants.Drain() == 5*time.Minute }},
		{"tenants.quota.objectSize", "1Mi", withTenants, func(e *Estate) bool { return e.Tenants.ObjectSize("acme") == 128*KiB }},
	} {
		text := []byte(shortest + c.section)
		if !c.on(parsed(t, text)) {
			t.Errorf("%s is off in a file that omits it", c.field)
		}
		if c.on(parsed(t, mutate(t, text, c.field, c.off))) {
			t.Errorf("%s: %s leaves it on", c.field, c.off)
		}
	}
}

func TestNoDefaultVersionIsVulnerable(t *testing.T) {
	t.Parallel()
	e := parsed(t, []byte(shortest+withHost+"gitops: {repository: https://git.example.org/platform}\n"))
	for _, p := range Programs {
		if version, _ := p.version(e); version != p.Recommended {
			t.Errorf("%s is %s by default, and not %s", p.Field, version, p.Recommended)
		}
	}
	if warnings := e.VulnerableVersions(); len(warnings) > 0 {
		t.Error(warnings)
	}
}

func TestADefaultThatCannotApplyLeavesTheFileValid(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		section, field, value string
		on                    func(*Estate) bool
	}{
		{withDatabase("586GB"), "name", "tiny", (*Estate).DumpsDatabases},
		{"", "addons.storage.enabled", "false", (*Estate).TakesPoints},
		{"", "talos.snapshot", "talos", (*Estate).GuardsFirstBoot},
		{"", "talos.version", "v1.14.1", func(e *Estate) bool { return e.Isolates(e.Nodes()[0]) }},
		{"", "store.exclude", "[]", func(e *Estate) bool { return e.Store.Policy != nil }},
		{withHost, "edge.traefik.version", "v3.7.7", func(e *Estate) bool { return e.Edge.Traefik.Retry }},
		{withHost, "edge.proxy", "cilium", func(e *Estate) bool { return e.Edge.Traefik.Retry }},
	} {
		if c.on(parsed(t, mutate(t, []byte(shortest+c.section), c.field, c.value))) {
			t.Errorf("the default applies with %s: %s and %q", c.field, c.value, c.section)
		}
	}

	large := parsed(t, []byte(shortest+withDatabase("586GB")))
	if !strings.Contains(large.Acknowledgement(), "backup.postgres=off") {
		t.Errorf("a database that has outgrown its dumps gets the warnings %v", large.Warnings())
	}
}

func TestWhatADefaultRequiresIsUnmetAndNotInvalid(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ section, addOn, path, field, off string }{
		{"maintenance: {alerts: {webhook: $URL}}", MaintainName, "maintenance.alerts.webhook", podField, "false"},
		{"store: {exclude: [tiny-maintain]}", MaintainName, "store.exclude[0]", podField, "false"},
		{"addons: {manifests: [{name: maintain, files: [a.yaml]}]}", MaintainName, "addons.manifests[0].name", podField, "false"},
		{"addons: {charts: [{name: backup, path: a}]}", BackupName, "addons.charts[0].name", "backup.enabled", "false"},
	} {
		text := []byte(shortest + c.section + "\n")
		e := parsed(t, text)
		if unmet := e.Unmet(); len(unmet) != 1 || unmet[0].Path != c.path || e.UnmetFor(c.addOn) == nil || len(e.PodSecrets()) > 0 {
			t.Errorf("%s leaves unmet: %v", c.section, unmet)
		}
		if unmet := parsed(t, mutate(t, text, c.field, c.off)).Unmet(); len(unmet) > 0 {
			t.Errorf("%s with the opt-out leaves unmet: %v", c.section, unmet)
		}
		if _, err := Parse("x", mutate(t, text, c.field, "true")); err == nil {
			t.Errorf("%s is valid with %s: true", c.section, c.field)
		}
	}
}

func TestAnEmptyTimeIsNotNever(t *testing.T) {
	t.Parallel()
	if _, err := Parse("x", []byte(shortest+`addons: {storage: {keepDeleted: ""}}`)); err == nil {
		t.Error("an empty keepDeleted is valid")
	}
}

func TestLocalVolumesAreEncryptedOnlyOnRequest(t *testing.T) {
	t.Parallel()
	text := []byte(shortest + `pools:
  - {name: data, count: 1, type: EM-A116X-SSD, metal: {volumes: [{name: data, size: 100GB}]}}
  - {name: web, count: 1, type: EM-A116X-SSD}
`)
	plain := func(e *Estate) (names []string) {
		for _, n := range e.Nodes() {
			if !e.Encrypts(n) {
				names = append(names, n.Name)
			}
		}
		return names
	}
	if got := plain(parsed(t, text)); !slices.Equal(got, []string{"tiny-data-1"}) {
		t.Errorf("by default, %v are plain", got)
	}
	if got := plain(parsed(t, mutate(t, text, "talos.diskEncryption", "true"))); got != nil {
		t.Errorf("with diskEncryption: true, %v are plain", got)
	}
}

func TestAPatchWithTheSameSubjectDecidesForItsPool(t *testing.T) {
	t.Parallel()
	const keys = "{provider: luks2, keys: [{slot: 0, static: {passphrase: x}}]}"
	for patch, want := range map[string]Omitted{
		"machine: {sysctls: {a: b}} # no SecurityProfileConfig":                             {true, true, true},
		"machine: {systemDiskEncryption: {state: " + keys + "}}":                            {false, true, true},
		"{apiVersion: v1alpha1, kind: VolumeConfig, name: STATE, encryption: " + keys + "}": {false, true, true},
		"{apiVersion: v1alpha1, kind: SecurityProfileConfig, workloadIsolation: false}":     {true, false, true},
	} {
		e := loadedWithPatch(t, "pools: [{name: web, count: 1, type: PLAY2-MICRO}]\n", "workers", patch)
		worker := e.Nodes()[3]
		if got := e.OmittedFor(worker); got != want || e.Encrypts(worker) != want.Encryption || e.Isolates(worker) != want.Isolation {
			t.Errorf("%s leaves %+v to the worker, want %+v", patch, got, want)
		}
		if got := e.OmittedFor(e.Nodes()[0]); got != (Omitted{true, true, true}) {
			t.Errorf("%s leaves only %+v to the control plane", patch, got)
		}
	}
}

func TestADefaultAddOnDoesNotWidenAPatchsAccessToTheTalosAPI(t *testing.T) {
	t.Parallel()
	for _, patch := range []string{
		"machine: {features: {kubernetesTalosAPIAccess: {allowedRoles: [os:reader], allowedKubernetesNamespaces: [mon]}}}",
		"{apiVersion: v1alpha1, kind: KubeTalosAPIAccessConfig, allowedRoles: [os:reader], allowedKubernetesNamespaces: [mon]}",
	} {
		e := loadedWithPatch(t, "", "controlPlane", patch)
		if e.Backup != nil || e.Maintenance.InCluster || len(e.Unmet()) != 2 {
			t.Errorf("%s has the add-ons %v, and leaves unmet: %v", patch, e.Profiles(), e.Unmet())
		}

		e = loadedWithPatch(t, "backup: {enabled: true}\nmaintenance: {inCluster: true}\n", "controlPlane", patch)
		if e.Backup == nil || !e.Maintenance.InCluster || len(e.Unmet()) > 0 {
			t.Errorf("%s, accepted, has the add-ons %v, and leaves unmet: %v", patch, e.Profiles(), e.Unmet())
		}
	}
}

// loadedWithPatch loads the shortest file with more sections, and with one patch for some of its nodes.
func loadedWithPatch(t *testing.T, sections, nodes, patch string) *Estate {
	t.Helper()
	dir := t.TempDir()
	text := mutate(t, []byte(shortest+sections), "talos.patches."+nodes, "[p.yaml]")
	for name, content := range map[string][]byte{FileName: text, "p.yaml": []byte(patch)} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	e, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return e
}
