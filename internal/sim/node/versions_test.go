package node

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	talosconfig "bastide/internal/talos/config"
	"bastide/internal/talos/talostest"
)

// A node accepts the configuration of exactly the pairs of versions in bastide's table.
func TestANodeJudgesKubernetesByItsOwnVersion(t *testing.T) {
	t.Parallel()
	for _, talos := range estate.TalosMinors {
		if talos.BeyondLibrary { // such a node runs any Kubernetes
			continue
		}
		for minor := 30; minor <= 37; minor++ {
			e := talostest.Estate(t)
			e.Talos.Version = fmt.Sprintf("v1.%d.11", talos.Minor)
			e.Kubernetes.Version = fmt.Sprintf("1.%d.5", minor)
			e.ControlPlane.Count, e.Pools[0].Count = 1, 1
			runs := talos.Oldest <= e.Kubernetes.Version[:4] && e.Kubernetes.Version[:4] <= talos.Latest
			for _, c := range assumedConfigs(t, e) {
				cfg, err := configloader.NewFromBytes(c.Bytes())
				if err != nil {
					t.Fatal(err)
				}
				if _, err = validate(e.Talos.Version, cfg, cloudMode{}); (err == nil) != runs || knows(e.Talos.Version, cfg) != nil {
					t.Errorf("%s with %s and %s: %v, %v", c.Node, e.Talos.Version, e.Kubernetes.Version, err, knows(e.Talos.Version, cfg))
				}
			}
		}
	}
}

// assumedConfigs renders the configurations of an estate with one control plane node and one worker.
func assumedConfigs(t *testing.T, e *estate.Estate) []talosconfig.Rendered {
	r, err := talosconfig.NewRenderer(e, talostest.Bundle(t))
	if err != nil {
		t.Fatal(err)
	}
	g, err := blueprint.Build(e, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	all, err := r.Assumed(talosconfig.AddressesOf(g, e, netip.Addr{}))
	if err != nil || len(all) != 2 {
		t.Fatalf("%s, %s: %d configurations, %v", e.Talos.Version, e.Kubernetes.Version, len(all), err)
	}
	return all
}
