package config

import (
	"errors"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
)

// A check stops at the first mistake. To name all of a patch, bastide leaves out the refused key and checks the rest.

// mostRounds limits that search in one patch.
const mostRounds = 20

// keyed is the refusal of one key of a patch.
type keyed struct {
	error
	key, have string
}

func (k keyed) Unwrap() error { return k.error }

// supports are parts of a patch that other parts need, each with the breach that its absence causes.
var supports = []struct{ part, have string }{
	{"DHCPv4Config", "has no DHCPv4Config"},
	{"VolumeConfig", "needs a disk that EPHEMERAL uses"},
	{"machine.kubelet.nodeIP", "selects the virtual address"},
	{"KubeNodeConfig", "selects the virtual address"},
	{"cluster.etcd.advertisedSubnets", "selects the virtual address"},
}

// follows says whether a refusal may be due to what was left out of a patch.
func (k keyed) follows(whole, rest []*yaml.Node) bool {
	return slices.ContainsFunc(supports, func(s struct{ part, have string }) bool {
		return strings.HasPrefix(k.have, s.have) && valuesAt(whole, s.part) != valuesAt(rest, s.part)
	})
}

// patchWith applies a patch, or as much of it as is right.
func (r *Renderer) patchWith(d draft, path string, rules rules) (draft, []error) {
	whole := r.parsed(path)
	if valuesIn(whole...) > manyValues {
		return r.patchWithLarge(d, path, whole, rules)
	}
	var wrong []error
	rest := whole
	last := keyed{}
	said := false
	loaded, _, err := r.read(path)
	if err != nil {
		wrong = append(wrong, err)
		rest = r.readable(path, whole)
		loaded = loadPatch(rest)
	}
	for round := 0; loaded != nil && round < mostRounds; round++ {
		next, err := rules.merged(d, loaded, source{path, whole, rest})
		var k keyed
		switch {
		case err == nil:
			return next, wrong
		case !errors.As(err, &k):
			if len(wrong) == 0 {
				wrong = append(wrong, err)
			}
			return d, wrong
		}
		doc, key, _ := locate(rest, k.key)
		switch again := k.key == last.key && k.have == last.have; {
		case doc == nil && len(wrong) > 0:
		case again && said && !isMain(doc):
			wrong[len(wrong)-1] = err // it is in a later document of that kind
		case !again:
			if said = !k.follows(whole, rest); said {
				wrong = append(wrong, err)
			}
		}
		if doc == nil {
			break
		}
		if !isMain(doc) {
			key = doc
		}
		rest = without(rest, key)
		last = k
		loaded = loadPatch(rest)
	}
	return d, wrong
}

// readable is a patch without the keys and documents that read refuses.
func (r *Renderer) readable(path string, docs []*yaml.Node) (rest []*yaml.Node) {
	for _, doc := range docs {
		if doc.Kind != yaml.MappingNode {
			continue
		}
		if kept := r.readablePart(path, doc, doc, nil); kept != nil {
			rest = append(rest, kept)
		}
	}
	return rest
}

func (r *Renderer) readablePart(path string, doc, node *yaml.Node, steps []step) *yaml.Node {
	alone := under(steps, node)
	if errors.Join(slices.Concat(directives(path, alone), r.unfit(path, alone))...) == nil && probe(doc, steps, node) == nil {
		return node
	}
	if !isMain(doc) || node.Kind != yaml.MappingNode || slices.ContainsFunc(node.Content, isDirective) {
		return nil
	}
	kept := *node
	kept.Content = nil
	for _, pair := range pairsOf(node) {
		if value := r.readablePart(path, doc, pair[1], append(slices.Clone(steps), step{key: pair[0]})); value != nil {
			kept.Content = append(kept.Content, pair[0], value)
		}
	}
	if len(kept.Content) == 0 {
		return nil
	}
	return &kept
}

// without is a copy of a patch that lacks a document, or a key with its value. It shares the keys.
func without(docs []*yaml.Node, gone *yaml.Node) (rest []*yaml.Node) {
	for _, doc := range docs {
		if kept := withoutKey(doc, gone); doc != gone && len(kept.Content) > 0 {
			rest = append(rest, kept)
		}
	}
	return rest
}

func withoutKey(node, gone *yaml.Node) *yaml.Node {
	if node.Kind != yaml.MappingNode {
		return node
	}
	kept := *node
	kept.Content = nil
	for _, pair := range pairsOf(node) {
		if pair[0] != gone {
			kept.Content = append(kept.Content, pair[0], withoutKey(pair[1], gone))
		}
	}
	return &kept
}

// valuesIn counts keys and values.
func valuesIn(nodes ...*yaml.Node) int {
	count := len(nodes)
	for _, n := range nodes {
		count += valuesIn(n.Content...)
	}
	return count
}

// valuesAt counts those under a key of machine: or cluster:, or in the documents of a kind.
func valuesAt(docs []*yaml.Node, part string) (count int) {
	for _, doc := range docs {
		if kind, _ := scalar(doc, "kind"); kind == part {
			count += valuesIn(doc)
		} else if _, value := lookup(doc, part); value != nil {
			count += valuesIn(value)
		}
	}
	return count
}

// loadPatch loads what is left of a patch; nil if that is nothing, or no patch.
func loadPatch(docs []*yaml.Node) config.Provider {
	loaded, err := configloader.NewFromBytes(input.Encode(docs), configloader.WithAllowPatchDelete())
	if err != nil {
		return nil
	}
	return loaded
}
