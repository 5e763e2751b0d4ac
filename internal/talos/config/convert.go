package config

import (
	"cmp"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
)

// apply merges a patch of any form. docs is its text, which has the order of its documents.
func (r rules) apply(p, patch config.Provider, docs []*yaml.Node) (config.Provider, error) {
	main := slices.IndexFunc(docs, isMain)
	if !r.renderer.estate.Talos.Documents() || (!hasOlderKeys(p) && (main < 0 || !hasMovedKey(docs[main], ""))) {
		return merge(p, patch.Documents())
	}
	var before, keys, after []documents.Document
	for _, d := range patch.Documents() {
		switch {
		case d.Kind() == mainKind:
			keys = append(keys, d)
		case slices.ContainsFunc(docs[:max(main, 0)], func(doc *yaml.Node) bool { return nameOf(doc) == documentName(d) }):
			before = append(before, d)
		default:
			after = append(after, d)
		}
	}
	var err error
	if len(before) > 0 {
		if p, err = r.convert(p, nil, before); err != nil {
			return nil, err
		}
	}
	return r.convert(p, keys, after)
}

// convert merges older keys, and then documents.
func (r rules) convert(p config.Provider, keys, docs []documents.Document) (config.Provider, error) {
	control := r.node.Role == estate.RoleControlPlane
	s, err := conversionOf(p, control)
	if err != nil {
		return nil, err
	}
	s.lower()
	if err := s.merge(keys); err != nil {
		return nil, err
	}
	if b := cmp.Or(s.judge(r.renderer.estate.Addons.Cilium.On()), s.liftAuthorities()); b != nil {
		return nil, b
	}
	s.lift()
	if len(docs) > 0 {
		if p, err = s.provider(); err != nil {
			return nil, err
		}
		if p, err = merge(p, docs); err != nil {
			return nil, err
		}
		if s, err = conversionOf(p, control); err != nil {
			return nil, err
		}
	}
	if b := s.settle(r.renderer.estate.Kubernetes.OIDC); b != nil {
		return nil, b
	}
	return s.provider()
}

// hasOlderKeys says whether an earlier patch has left older keys that a document could contradict.
func hasOlderKeys(p config.Provider) bool {
	c := p.RawV1Alpha1()
	if c == nil || c.MachineConfig == nil {
		return false
	}
	f := c.MachineConfig.MachineFeatures
	return len(mainImages(c)) > 0 || (f != nil && (f.KubePrismSupport != nil || f.KubernetesTalosAPIAccessConfig != nil))
}

// hasMovedKey says whether a patch sets or deletes a key that has a new place.
func hasMovedKey(node *yaml.Node, above string) bool {
	if node.Kind != yaml.MappingNode {
		return false
	}
	for pair := range slices.Chunk(node.Content, 2) {
		here := join(above, pair[0].Value)
		if (newPlace(here) != "" && !stays(here)) || (deeper(here) && hasMovedKey(pair[1], here)) {
			return true
		}
	}
	return false
}

func join(above, key string) string {
	if above == "" {
		return key
	}
	return above + "." + key
}

// isMain says whether a document of a patch is the one with machine: and cluster:.
func isMain(doc *yaml.Node) bool {
	kind, _ := scalar(doc, "kind")
	return kind == ""
}

// nameOf is documentName for a document of a patch.
func nameOf(doc *yaml.Node) string {
	kind, _ := scalar(doc, "kind")
	if name, key := scalar(doc, "name"); key != nil {
		return kind + "/" + name
	}
	return kind
}
