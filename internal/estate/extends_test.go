package estate

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

const (
	sharedKey  = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI"
	sharedBase = `scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos:
  version: v1.13.5
  patches: {all: [all.yaml]}
kubernetes: {version: 1.35.4}
network: {cidr: 172.16.0.0/22}
admin: {cidrs: [198.51.100.7/32], sshKeys: [admin.pub, "` + sharedKey + `"]}
controlPlane: {count: 3, type: PLAY2-NANO}
backup: {}
x-pool: &pool {count: 1, type: PLAY2-NANO, labels: {tier: small, team: a}}
pools:
  - {<<: *pool, name: web}
  - {<<: *pool, name: batch}
addons:
  charts:
    - {name: shop, repository: "https://charts.example.org", version: 1.0.0, values: {size: 1, list: [a, b], deep: {a: 1, b: 2}}}
`
	extending = "apiVersion: bastide/v1\nkind: Estate\nname: prod\nextends: ../shared/base.yaml\n"
)

// twoLevels writes a base and an environment with more files, and gives the folder around both.
func twoLevels(t *testing.T, own string, more ...string) string {
	t.Helper()
	dir := t.TempDir()
	files := append([]string{"shared/base.yaml", sharedBase, "shared/all.yaml", "machine: {}\n", "shared/admin.pub", sharedKey, "prod/estate.yaml", own},
		more...)
	for i := 0; i < len(files); i += 2 {
		file := filepath.Join(dir, files[i])
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(files[i+1]), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func loadedFrom(t *testing.T, path ...string) *Estate {
	t.Helper()
	e, err := Load(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func differences(a, b *Estate) string {
	var lines []string
	for _, d := range Diff(a, b, asItIs) {
		lines = append(lines, fmt.Sprintf("%s: %s -> %s", d.Path, d.From, d.To))
	}
	return strings.Join(lines, "\n")
}

var overlays = map[string]string{
	"":                                 "",
	"pools:\n  # - name: web":          "",
	"controlPlane: {count: 5}":         "controlPlane.count: 3 -> 5",
	"admin: {cidrs: [203.0.113.9/32]}": "admin.cidrs: [198.51.100.7/32] -> [203.0.113.9/32]",
	"backup: {enabled: false}": "backup: {volumes: true, points: {daily: 4, weekly: 3}, holdAddOns: true} -> \n" +
		"maintenance.snapshots: true -> false",
	"talos: {patches: {all: [own.yaml]}}": "talos.patches.all: [../shared/all.yaml] -> [own.yaml]",
	"pools: [{name: batch, count: 4, labels: {tier: large, team: {$patch: delete}}}]": "pools[batch].count: 1 -> 4\n" +
		"pools[batch].labels.team: a -> \npools[batch].labels.tier: small -> large",
	"pools: [{name: gpu, count: 0, type: PLAY2-MICRO}, {name: web, $patch: delete}]": "pools[web]: {name: web, count: 1, type: PLAY2-NANO, " +
		"labels: {team: a, tier: small}} -> \npools[gpu]:  -> {name: gpu, count: 0, type: PLAY2-MICRO}",
	"addons: {charts: []}": "addons.charts[shop]: {name: shop, repository: https://charts.example.org, version: 1.0.0, " +
		"values: {deep: {a: 1, b: 2}, list: [a, b], size: 1}} -> ",
	"addons: {charts: [{name: shop, values: {list: [c], deep: {b: 3}, size: {$patch: delete}}}]}": "addons.charts[shop].values.deep.b: 2 -> 3\n" +
		"addons.charts[shop].values.list: [a, b] -> [c]\naddons.charts[shop].values.size: 1 -> ",
}

func TestAFileIsLaidOverItsBase(t *testing.T) {
	plain := loadedFrom(t, twoLevels(t, extending), "prod")
	if plain.Name != "prod" || len(plain.Pools) != 2 || plain.Pools[1].Labels["tier"] != "small" || len(plain.Admin.PublicKeys) != 1 {
		t.Fatalf("%+v", plain)
	}
	for own, want := range overlays {
		dir := twoLevels(t, extending+own, "prod/own.yaml", "cluster: {}\n")
		e := loadedFrom(t, dir, "prod")
		if got := differences(plain, e); got != want {
			t.Errorf("%s gives\n%s\nwant\n%s", own, got, want)
		}
		for _, origins := range []bool{false, true} {
			whole, err := ReadWhole(e.File)
			if err != nil {
				t.Fatal(err)
			}
			text, err := whole.YAML(origins)
			if err = errors.Join(err, os.WriteFile(filepath.Join(dir, "prod/whole.yaml"), text, 0o600)); err != nil {
				t.Fatal(err)
			}
			again := loadedFrom(t, dir, "prod/whole.yaml")
			again.File = e.File
			if !reflect.DeepEqual(again, e) {
				t.Errorf("%s: the printed file means another estate:\n%s", own, text)
			}
			if origin := "version: v1.13.5 # " + filepath.Join(dir, "shared/base.yaml:4\n"); origins != strings.Contains(string(text), origin) {
				t.Errorf("origins are %v:\n%s", origins, text)
			}
		}
	}
}

func TestPathsStartAtTheFileThatHasThem(t *testing.T) {
	middle := `extends: ../shared/base.yaml
talos: {patches: {pools: {web: [f.yaml]}}}
kubernetes: {apiServer: {auditPolicy: audit.yaml}, admission: [{name: EventRateLimit, configuration: limits.yaml}]}
gitops: {repository: "https://git.example.org/a", valuesFiles: [f.yaml]}
addons:
  cilium: {valuesFiles: [f.yaml]}
  manifests: [{name: m, files: [f.yaml, "https://example.org/m.yaml"]}]
  charts: [{name: own, path: chart, valuesFiles: [f.yaml], values: {path: kept, valuesFiles: [kept]}}]
`
	dir := twoLevels(t, strings.Replace(extending, "shared/base.yaml", "large", 1), "large/estate.yml", middle, "large/f.yaml", "a: 1",
		"large/chart/Chart.yaml", "name: own", "large/audit.yaml", "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: None}]}",
		"large/limits.yaml", "{apiVersion: eventratelimit.admission.k8s.io/v1alpha1, kind: Configuration, limits: [{type: Server, qps: 1, burst: 1}]}")
	e := loadedFrom(t, dir, "prod")
	for _, file := range e.RelativeFiles() {
		if _, err := os.Stat(e.Path(file)); err != nil || !strings.HasPrefix(file, "../") {
			t.Errorf("%s: %v", file, err)
		}
	}
	got := fmt.Sprint(e.Addons.Charts[1].Values, e.Addons.Manifests[0].Files)
	if got != "map[path:kept valuesFiles:[kept]] [../large/f.yaml https://example.org/m.yaml]" {
		t.Error(got)
	}
}

func TestMistakesNameTheFileThatHasThem(t *testing.T) {
	for _, c := range []struct{ own, base, want string }{
		{extending, strings.Replace(sharedBase, "count: 3", "count: 4", 1), "shared/base.yaml:9:23: controlPlane.count: is 4"},
		{extending + "controlPlane: {count: 2}", sharedBase, "prod/estate.yaml:5:23: controlPlane.count: is 2"},
		{extending, sharedBase + "pool: []", "shared/base.yaml:18:1: pool: is not a key"},
		{extending, sharedBase + "\tx: 1", "shared/base.yaml:18:1: is not valid YAML"},
		{extending, sharedBase + "backup: {etcd: {}}", "shared/base.yaml:18:1: the key backup is written twice, the first time on line 10"},
		{extending, sharedBase + "apiVersion: bastide/v2", "shared/base.yaml:18:13: apiVersion"},
		{extending, strings.Replace(sharedBase, "all.yaml", "none.yaml", 1),
			"shared/base.yaml:5:19: talos.patches.all[0]: there is no file ../shared/none.yaml"},
		{extending + "api: {names: [a.example.org]}\napi: {loadBalancer: LB-S}", sharedBase, "prod/estate.yaml:6:1: the key api is written twice"},
		{extending + "pools: [{name: wbe, $patch: delete}]", sharedBase,
			`prod/estate.yaml:5:9: pools: has nothing to delete; the base does not have "wbe"`},
		{extending + "pools: [{name: wbe, count: 2}]", sharedBase, "prod/estate.yaml:5:9: pools[2].type: is missing"},
		{extending + "pools: [{name: web, count: 2}, {name: web, count: 3, type: PLAY2-NANO}]", sharedBase, "pools[2].name"},
		{extending + "dns: {$patch: delete}", sharedBase, "prod/estate.yaml:5:1: dns: has nothing to delete"},
		{strings.Replace(extending, "name: prod\n", "", 1), sharedBase + "name: staging", "name: is missing; a base does not give its name"},
		{extending, sharedBase + "name: prod", "prod/estate.yaml:3:7: name: is also the name in its base"},
		{extending, sharedBase + "extends: ../prod", "shared/base.yaml:18:10: extends: \"../prod\" leads in a circle"},
		{extending, sharedBase + "extends: none.yaml", "shared/base.yaml:18:10: extends: there is no file"},
		{extending, sharedBase + "extends: /base.yaml", "is not a relative path"},
		{extending, sharedBase + "extends: [a.yaml, b.yaml]", "it has to be one file or folder"},
	} {
		_, err := Load(filepath.Join(twoLevels(t, c.own, "shared/base.yaml", c.base), "prod"))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v\nwant %s", err, c.want)
		}
	}
}

func TestAnUpgradeLeavesTheBaseAlone(t *testing.T) {
	for own, want := range map[string]string{
		"":                                     "talos: {version: v1.14.1}\n",
		"# end":                                "# end\ntalos: {version: v1.14.1}\n",
		"talos: {diskEncryption: true}\n":      "talos: {version: v1.14.1, diskEncryption: true}\n",
		"talos:\r\n  diskEncryption: true\r\n": "talos:\r\n  version: v1.14.1\r\n  diskEncryption: true\r\n",
		"talos: {version: v1.13.6} # pinned\n": "talos: {version: v1.14.1} # pinned\n",
	} {
		dir := twoLevels(t, extending+own)
		_, err := SetVersion(filepath.Join(dir, "prod"), "v1.14.1")
		got, _ := os.ReadFile(filepath.Join(dir, "prod/estate.yaml"))
		base, _ := os.ReadFile(filepath.Join(dir, "shared/base.yaml"))
		if err != nil || string(got) != extending+want || string(base) != sharedBase {
			t.Errorf("%q becomes %q, %v", own, got, err)
		}
	}
}

func TestFilesDifferByTheirContents(t *testing.T) {
	const own = extending + "talos: {patches: {all: [own.yaml]}}\nservices: {buckets: [{name: uploads}]}"
	shared := loadedFrom(t, twoLevels(t, extending), "prod")
	a := loadedFrom(t, twoLevels(t, own, "prod/own.yaml", "machine: {}\r\n"), "prod")
	b := loadedFrom(t, twoLevels(t, own, "prod/own.yaml", "cluster: {}\n"), "prod")
	if got := differences(shared, a); strings.Contains(got, "patches") {
		t.Errorf("a copy of a patch differs: %s", got)
	}
	if got := Diff(a, b, asItIs); len(got) != 1 || got[0] != (Difference{"talos.patches.all", "[own.yaml]", "[own.yaml]", true}) {
		t.Errorf("%v", got)
	}
	b.Name = "staging"
	if fmt.Sprint(Shared(a, b)) != "services.buckets: both environments have the bucket uploads; only one can own it; give one of them another name" {
		t.Error(Shared(a, b))
	}
}

func TestThePartialSchemaTakesPartsOfFiles(t *testing.T) {
	text, err := PartialSchema()
	var document map[string]any
	compiler := jsonschema.NewCompiler()
	if err = errors.Join(err, json.Unmarshal(text, &document), compiler.AddResource("partial.json", document)); err != nil {
		t.Fatal(err)
	}
	schema := compiler.MustCompile("partial.json")
	for own := range overlays {
		if err := schema.Validate(asJSON(t, []byte(extending+own))); err != nil && !strings.Contains(own, "#") {
			t.Errorf("%s: %v", own, err)
		}
	}
	if schema.Validate(asJSON(t, []byte(sharedBase))) != nil || schema.Validate(asJSON(t, []byte("pools: [{cuont: 1}]"))) == nil {
		t.Error("it has to take a base, and to refuse an unknown key")
	}
}

func TestAnEmptyValuesFileGetsAWarning(t *testing.T) {
	for text, warns := range map[string]bool{"": true, "\n": true, "# none yet\n": false} {
		e := loadedFrom(t, twoLevels(t, extending+"addons: {charts: [{name: shop, valuesFiles: [v.yaml]}]}", "prod/v.yaml", text), "prod")
		if got := e.Warnings().Error(); strings.Contains(got, "v.yaml is empty") != warns {
			t.Errorf("%q: %s", text, got)
		}
	}
}
