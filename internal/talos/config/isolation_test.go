package config

import (
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"

	"bastide/internal/talos/talostest"
)

func TestWorkloadIsolationFollowsTheFileAndNeedsAReboot(t *testing.T) {
	const patch = "apiVersion: v1alpha1\nkind: SecurityProfileConfig\nworkloadIsolation: true\n"
	for _, node := range []string{"staging-cp-1", "staging-system-1"} {
		rendered := func(field bool, patches ...string) Rendered {
			e := talostest.Estate(t)
			e.Talos.Version = "v1.14.1"
			e.Talos.WorkloadIsolation = new(field)
			for _, text := range patches {
				e.Talos.Patches.All = append(e.Talos.Patches.All, talostest.Write(t, e, "p.yaml", text))
			}
			c, err := render(t, e, node)
			if err != nil {
				t.Fatal(err)
			}
			return c
		}
		off := rendered(false)
		on := rendered(true)

		for _, c := range []struct {
			config   Rendered
			isolated bool
		}{{off, false}, {on, true}} {
			loaded, err := configloader.NewFromBytes(c.config.Bytes())
			if err != nil {
				t.Fatal(err)
			}
			if got := isolatesWorkloads(view{Provider: loaded}); got != c.isolated {
				t.Errorf("%s with workloadIsolation: %v has the isolation %v", node, c.isolated, got)
			}
		}
		for name, pair := range map[string][2]Rendered{"on": {off, on}, "off": {on, off}, "on by a patch": {off, rendered(false, patch)}} {
			change, err := Compare(pair[0].Bytes(), pair[1].Bytes())
			if err != nil || change.Mode != WithReboot {
				t.Errorf("%s: switching it %s happens %s (%v)", node, name, change.Mode, err)
			}
		}
		if rendered(false, patch).Digest != on.Digest || rendered(true, patch).Digest != on.Digest {
			t.Errorf("%s changes when the field takes the place of a patch", node)
		}
	}
}

func TestANodeOfTalos113IsRefusedWorkloadIsolationByItsField(t *testing.T) {
	e := talostest.Estate(t)
	e.Talos.Version = "v1.14.1"
	e.Talos.WorkloadIsolation = new(true)
	c, err := render(t, e, "staging-cp-1")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.formFor("v1.13.5"); err == nil || !strings.Contains(err.Error(), "talos.workloadIsolation") {
		t.Errorf("the refusal does not name the field: %v", err)
	}
}
