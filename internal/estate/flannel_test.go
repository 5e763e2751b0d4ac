package estate

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestAddOnsOfAClusterWithFlannel(t *testing.T) {
	for _, c := range []struct {
		name, file, addons string
		open               bool // the file leaves the network plug-in open
		want               []string
	}{
		{"no addons", "minimal", "", true, nil},
		{"some add-ons", "minimal", "addons: {storage: {enabled: true}, metricsServer: {enabled: true}}", true, []string{StorageName, MetricsServerName}},
		{"defaults", "minimal", "addons: {defaults: true}", false, nil},
		{"Cilium", "minimal", "addons: {cilium: {enabled: true}}", false, nil},
		{"no Cilium", "minimal", "addons: {cilium: {enabled: false}}", false, nil},
		{"needs Cilium", "minimal", "addons: {gateway: {enabled: true}}", false, nil},
		{"public", "public", "", false, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			text, err := os.ReadFile("testdata/valid/" + c.file + ".yaml")
			if err != nil {
				t.Fatal(err)
			}
			file := filepath.Join(t.TempDir(), FileName)
			if err := os.WriteFile(file, append(text, c.addons...), 0o600); err != nil {
				t.Fatal(err)
			}
			e, err := Load(file)
			if err != nil {
				t.Fatal(err)
			}
			if open := e.FlannelAddons != nil; open != c.open {
				t.Fatalf("the plug-in is open: %t, want %t", open, c.open)
			}
			if !c.open {
				return
			}
			if !e.Addons.Cilium.On() {
				t.Error("a new cluster gets no Cilium")
			}
			e.Addons = *e.FlannelAddons
			var got []string
			for _, p := range e.Profiles() {
				got = append(got, p.Name)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("a cluster with flannel gets %v, want %v", got, c.want)
			}
		})
	}
}
