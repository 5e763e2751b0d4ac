package talos

import (
	"net/netip"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/talos/talostest"
)

func TestOnlyTheNodeOfAnEarlierServerIsReplaced(t *testing.T) {
	t.Parallel()
	const own = "scaleway://instance/fr-par-1/1f0c"
	const other = "scaleway://instance/fr-par-1/dead"
	s := newScene(t)
	patch := talostest.Write(t, s.estate, "id.yaml", "machine: {kubelet: {extraArgs: {provider-id: '"+other+"'}}}")
	s.estate.Talos.Patches.Nodes = map[string][]string{"staging-cp-2": {patch}}
	s.estate.Frozen = []string{"staging-cp-3"}
	s.rerun()
	c := s.cluster
	c.Reach.Addresses.Gateway = netip.MustParseAddr("198.51.100.1")
	c.Reach.Addresses.Instances = map[string]string{"staging-cp-1": own, "staging-cp-2": own, "staging-cp-3": own}
	if _, err := c.renderer.All(c.Reach.At()); err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		node, id string
		stale    bool
	}{
		{"staging-cp-1", other, true},
		{"staging-cp-1", own, false},
		{"staging-cp-1", "", false},
		{"staging-cp-1", "talos://scaleway/10.0.0.1", false},
		{"staging-cp-1", "scaleway://1f0c", false},
		{"staging-cp-2", other, false},
		{"staging-cp-3", other, false},
		{"staging-system-1", other, false}, // it has no server yet
		{"stranger", other, false},
	} {
		k := kube.Node{Name: row.node, Object: core.Node{Spec: core.NodeSpec{ProviderID: row.id}}}
		if c.registrar.stale(k) != row.stale {
			t.Errorf("want %+v", row)
		}
	}
	c.estate.Addons.Storage.Enabled = new(true)
	for server, want := range map[string]int{"dead": 1, "1f0c": 0} {
		k := kube.Node{Name: "staging-cp-1"}
		k.Object.Annotations = map[string]string{driverIDs: `{"csi.scaleway.com":"fr-par-1/` + server + `"}`}
		if got := c.registrar.unfinished([]kube.Node{k}); len(got) != want {
			t.Errorf("with a driver that has registered %s, %v have to join again", server, got)
		}
	}
}
