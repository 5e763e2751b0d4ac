package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"

	"bastide/internal/estate"
)

// largest names the three largest inline manifests, each with its patch.
func (r *Renderer) largest(p config.Provider, n estate.Node) string {
	from := map[string]string{}
	for _, path := range r.allPatchesOf(n) {
		loaded, _, _ := r.read(path)
		if loaded == nil {
			continue // nothing but comments
		}
		for _, m := range loaded.K8sInlineManifestConfigs() {
			from[m.Name()] = path
		}
	}
	all := slices.SortedStableFunc(slices.Values(p.K8sInlineManifestConfigs()), func(a, b documents.K8sInlineManifestConfig) int {
		return cmp.Compare(len(b.Contents()), len(a.Contents()))
	})
	var out []string
	for _, m := range all[:min(3, len(all))] {
		out = append(out, fmt.Sprintf("%s in %s with %d bytes", m.Name(), from[m.Name()], len(m.Contents())))
	}
	if len(out) == 0 {
		return ""
	}
	return "; the largest inline manifests are " + strings.Join(out, ", ")
}
