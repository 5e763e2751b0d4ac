package estate

import (
	"os"
	"strings"
	"testing"
)

// A pool of Elastic Metal in a public estate. The rest of that file is another test's matter.
//
//nolint:lll // it has long lines of data
func TestMetalPool(t *testing.T) {
	text, err := os.ReadFile("testdata/valid/minimal.yaml")
	if err != nil {
		t.Fatal(err)
	}
	public := mutate(t, text, "network.mode", "public")
	for pool, refused := range map[string]string{
		"{name: edge, count: 1, type: EM-A116X-SSD}": "",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {billing: monthly, disk: {minSize: 100GB, transport: sata, model: SSD, path: /dev/sda}}}": "",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {unencrypted: true, disk: {position: 2}}}":                                                "",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {disk: {position: -1}}}":                                                                  "metal.disk.position",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {disk: {position: 1, path: /dev/sda}}}":                                                   "metal.disk.position",
		"{name: edge, count: 1, type: EM-A116X-SSD, names: [edge-01], metal: {bandwidth: 1Gbps, volumes: [{name: a, size: 1GB, namespace: b}]}}":     "",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {bandwidth: 1GB}}":                                                                        "metal.bandwidth",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {volumes: [{name: a}]}}":                                                                  "metal.volumes[0].size",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {volumes: [{name: ../a, size: 13TB, namespace: a.b}]}}":                                   "metal.volumes[0].name metal.volumes[0].size metal.volumes[0].namespace",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {volumes: [{name: a, size: 1GB}, {name: a, size: 2GB}]}}":                                 "metal.volumes[1].name",
		"{name: edge, count: 1, type: EM-A116_}":                                                                                                     "type",
		"{name: edge, count: 1, type: EM-RV1-C4M16S128-A}":                                                                                           "type",
		"{name: edge, count: 1, type: EM-A116X-SSD, disk: {size: 20GB}}":                                                                             "disk",
		"{name: edge, count: 1, type: EM-A116X-SSD, ephemeral: {size: 20GB}}":                                                                        "ephemeral",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {billing: yearly}}":                                                                       "metal.billing",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {disk: {minSize: 5GB}}}":                                                                  "metal.disk.minSize",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {disk: {minSize: 13TB}}}":                                                                 "metal.disk.minSize",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {disk: {transport: usb, path: /dev/sda1}}}":                                               "metal.disk.transport metal.disk.path",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {disk: {transport: sata, path: /dev/nvme0n1}}}":                                           "metal.disk.transport",
		"{name: edge, count: 1, type: EM-A116X-SSD, metal: {disk: {transport: nvme, path: /dev/sda}}}":                                               "metal.disk.transport",
	} {
		var got []string
		for _, path := range refusedPaths(t, mutate(t, public, "pools", "["+pool+"]")) {
			if rest, ours := strings.CutPrefix(path, "pools[0]."); ours {
				got = append(got, rest)
			}
		}
		if strings.Join(got, " ") != refused {
			t.Errorf("%s: refused %q, want %q", pool, got, refused)
		}
	}
	e := &Estate{Name: "a", Pools: []Pool{{Name: "edge", Count: 1, Type: "EM-A116X-SSD"}}}
	Default(e)
	if n := e.Nodes()[e.ControlPlane.Count]; n.Metal == nil || n.Metal.Billing != "hourly" || n.Metal.Disk.MinSize != 10*GB || n.Disk != (Disk{}) || e.SmallestRoot() != 20*GB {
		t.Errorf("%+v", n)
	}
}
