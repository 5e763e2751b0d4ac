package config

import (
	"maps"

	"github.com/siderolabs/talos/pkg/machinery/config/types/meta"

	"bastide/internal/estate"
)

// kubeletConfig adds a node's start-up taints to the file's settings. The kubelet sets them once, when it registers the
// Node. Talos would try to put them back if they were among its own taints, which it adds to this list.
func (r *Renderer) kubeletConfig(n estate.Node) meta.Unstructured {
	settings := r.estate.Kubernetes.Kubelet.ExtraConfig
	var taints []any // Talos can copy only the types of decoded JSON
	for _, t := range n.Startup {
		if t.Key == "node.cloudprovider.kubernetes.io/uninitialized" {
			continue // the kubelet adds it, and Kubernetes refuses a Node that has a taint twice
		}
		taints = append(taints, map[string]any{"key": t.Key, "value": t.Value, "effect": t.Effect})
	}
	if len(taints) == 0 {
		return meta.Unstructured{Object: settings}
	}
	all := map[string]any{"registerWithTaints": taints}
	maps.Copy(all, settings)
	return meta.Unstructured{Object: all}
}
