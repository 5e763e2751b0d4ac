package config

import (
	"fmt"
	"maps"
	"testing"

	"bastide/internal/estate"
)

func TestStartupTaintsAreOnlyForTheRegistration(t *testing.T) {
	inBothForms(t, func(t *testing.T, e *estate.Estate) {
		e.Pools[0].Taints = []estate.Taint{
			{Key: "dedicated", Effect: "NoSchedule"},
			{Key: "node.cilium.io/agent-not-ready", Value: "true", Effect: "NoExecute"},
			{Key: "example.org/cold", Effect: "NoSchedule", Startup: true},
		}
		worker := rendered(t, e, "staging-system-1")
		if kept := worker.provider.K8sNodeConfig().Taints(); !maps.Equal(kept, map[string]string{"dedicated": "NoSchedule"}) {
			t.Errorf("Talos and up put back %v", kept)
		}
		const want = "[map[effect:NoExecute key:node.cilium.io/agent-not-ready value:true] map[effect:NoSchedule key:example.org/cold value:]]"
		if first := fmt.Sprint(worker.provider.K8sKubeletConfig().ExtraConfig()["registerWithTaints"]); first != want {
			t.Errorf("the kubelet registers with %s", first)
		}
		if _, there := e.Kubernetes.Kubelet.ExtraConfig["registerWithTaints"]; there {
			t.Error("other pools get the taints too")
		}
	})
}
