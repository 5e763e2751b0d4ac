package rehearsal

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"bastide/internal/estate"
)

func TestEditsOfTheCopyTakeEverySpelling(t *testing.T) {
	for extensions, want := range map[string]int{"siderolabs/gvisor": 2, "": 1, "[Siderolabs/Util-Linux-Tools]": 2} {
		file := filepath.Join(t.TempDir(), estate.FileName)
		text := `apiVersion: bastide/v1
kind: Estate
name: a
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: fr-par-1}
secrets: {recipients: age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8}
talos:
  version: 1.13.5
  extensions: ` + extensions + `
kubernetes:
  version: 1.36.3
  etcd:
    # quota: 4GiB
network: {cidr: 172.16.0.0/22}
admin:
  cidrs: 198.51.100.7
  sshKeys: ` + anyKey + `controlPlane: {count: 1, type: PLAY2-NANO}
addons: {charts: [{name: shop, repository: "https://charts.example.org", version: 1.0.0, values: {debug: no, word: "no"}}]}
`
		if err := errors.Join(os.WriteFile(file, []byte(text), 0o600), addExtension(file), setQuota(file, "1GiB")); err != nil {
			t.Fatal(err)
		}
		e, err := estate.Load(file)
		if err != nil {
			t.Errorf("%q: %v", extensions, err)
			continue
		}
		got := slices.Compact(slices.Sorted(slices.Values(e.Talos.Extensions)))
		values := e.Addons.Charts[0].Values
		if len(got) != want || e.Kubernetes.Etcd.Quota != estate.GiB || values["debug"] != false || values["word"] != "no" {
			t.Errorf("%q: %v, %v, %v", extensions, got, e.Kubernetes.Etcd.Quota, values)
		}
	}
}
