package talos

import (
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// A node with another server's ID would be deleted by the cloud controller. One without an ID is
// found by its name.
func TestFieldReport50ProviderIDOfAnotherServer(t *testing.T) {
	const own = "scaleway://instance/fr-par-1/1f0c"
	on := true
	for have, ok := range map[string]bool{own: true, "": true, "scaleway://instance/fr-par-1/dead": false, "talos://1f0c": false} {
		e := &estate.Estate{Name: "staging"}
		e.Addons.CloudController.Enabled = &on
		v := verifier{node: estate.Node{Name: "staging-cp-1", Role: estate.RoleControlPlane},
			c: &Cluster{estate: e, Reach: reach.Client{Estate: e, Addresses: config.Addresses{Instances: map[string]string{"staging-cp-1": own}}}}}
		v.c.renderer = &config.Renderer{}
		v.c.registrar = &registrar{c: v.c}
		n := core.Node{}
		n.Name, n.Spec.ProviderID = "staging-cp-1", have
		v.kubernetes([]kube.Node{kube.NodeOf(n)}, nil)
		for _, c := range v.checks {
			if c.Name == "Kubernetes provider ID" && c.OK != ok {
				t.Errorf("%q: %+v", have, c)
			}
		}
		if found := len(v.checks) == 4; found != (have != "") {
			t.Errorf("%q: %d checks", have, len(v.checks))
		}
	}
}
