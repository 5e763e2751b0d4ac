package kustomize

import (
	"slices"
	"strings"

	"sigs.k8s.io/kustomize/api/types"
)

// role is what a kustomization uses a path for.
type role int

const (
	resource   role = iota // a manifest, or the folder of a base or a component
	patch                  // a strategic merge patch or a JSON patch
	setting                // YAML for Kustomize itself
	configFile             // a value of a configMapGenerator
	configEnv              // the lines KEY=VALUE of a configMapGenerator
	secretFile             // a value of a secretGenerator
	secretEnv              // the lines KEY=VALUE of a secretGenerator
)

// isYAML reports whether a file of this role is YAML or JSON. The others are inputs of generators.
func (r role) isYAML() bool { return r == resource || r == patch || r == setting }

// reference is a path as a kustomization file has it.
type reference struct {
	path string
	role role
}

// references lists every path that the library opens for a kustomization, unless it has a plug-in field or a chart.
func references(k *types.Kustomization) []reference {
	var all []reference
	add := func(as role, paths ...string) {
		for _, path := range paths {
			if path != "" {
				all = append(all, reference{path, as})
			}
		}
	}

	add(resource, slices.Concat(k.Resources, k.Components)...)
	add(setting, slices.Concat(k.Crds, k.Configurations)...)
	for _, r := range k.Replacements {
		add(setting, r.Path)
	}
	for _, p := range slices.Concat(k.Patches, k.PatchesJson6902) { //nolint:staticcheck // users still write it
		add(patch, p.Path)
	}
	for _, p := range k.PatchesStrategicMerge { //nolint:staticcheck // users still write it
		if !isInline(string(p)) {
			add(patch, string(p))
		}
	}
	for _, g := range k.ConfigMapGenerator {
		add(configEnv, g.EnvSources...)
		add(configFile, filesOf(g.KvPairSources)...)
	}
	for _, g := range k.SecretGenerator {
		add(secretEnv, g.EnvSources...)
		add(secretFile, filesOf(g.KvPairSources)...)
	}
	return all
}

// isInline reports whether an entry of patchesStrategicMerge is the patch itself.
func isInline(entry string) bool {
	return !address.MatchString(entry) && strings.ContainsAny(entry, "\n{")
}

// inlinePatches lists the patches that are written in a kustomization file.
func inlinePatches(k *types.Kustomization) []string {
	var all []string
	for _, p := range slices.Concat(k.Patches, k.PatchesJson6902) { //nolint:staticcheck // users still write it
		if p.Patch != "" {
			all = append(all, p.Patch)
		}
	}
	for _, p := range k.PatchesStrategicMerge { //nolint:staticcheck // users still write it
		if isInline(string(p)) {
			all = append(all, string(p))
		}
	}
	return all
}

// filesOf lists the files that a generator takes whole. An entry is PATH or KEY=PATH.
func filesOf(g types.KvPairSources) []string {
	var paths []string
	for _, entry := range g.FileSources {
		if _, path, keyed := strings.Cut(entry, "="); keyed {
			entry = path
		}
		paths = append(paths, entry)
	}
	return paths
}

// pluginField names a field that can run a program, name more paths, or change the library's global schema. It returns
// "" if the kustomization has none.
func pluginField(k *types.Kustomization) string {
	switch {
	case len(k.Generators) > 0:
		return "generators"
	case len(k.Transformers) > 0:
		return "transformers"
	case len(k.Validators) > 0:
		return "validators"
	case len(k.OpenAPI) > 0:
		return "openapi"
	}
	return ""
}
