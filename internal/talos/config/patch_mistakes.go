package config

import (
	"errors"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
)

// The checks of a configuration stop at the first mistake. To name all mistakes of a patch in one run, bastide removes
// the refused key from a copy of the patch, and checks the copy again.

// mostRounds limits how many keys are removed from one patch.
const mostRounds = 20

// keyRefusal is the refusal of one key of a patch.
type keyRefusal struct {
	error
	key, have string
	kind      breachKind
}

func (k keyRefusal) Unwrap() error { return k.error }

// neededParts has, for a kind of breach, the parts of a patch whose absence can cause it.
var neededParts = map[breachKind][]string{
	missingDHCP:            {"DHCPv4Config"},
	sharedDisk:             {"VolumeConfig"},
	selectedVirtualAddress: {"machine.kubelet.nodeIP", "KubeNodeConfig", "cluster.etcd.advertisedSubnets"},
}

// dueToRemoval says whether the refusal may exist only because bastide removed other keys from the patch. whole is
// the patch as the user wrote it, and rest is what is left of it.
func (k keyRefusal) dueToRemoval(whole, rest []*yaml.Node) bool {
	return slices.ContainsFunc(neededParts[k.kind], func(part string) bool {
		return valuesAt(whole, part) != valuesAt(rest, part)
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
	last := keyRefusal{}
	reported := false // the last refusal is in wrong
	loaded, _, err := r.read(path)
	if err != nil {
		wrong = append(wrong, err)
		rest = r.readable(path, whole)
		loaded = loadPatch(rest)
	}
	for round := 0; loaded != nil && round < mostRounds; round++ {
		next, err := rules.merged(d, loaded, source{path, whole, rest})
		var k keyRefusal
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
		again := k.key == last.key && k.have == last.have
		switch {
		case doc == nil && len(wrong) > 0:
		case again && reported && !isMain(doc):
			wrong[len(wrong)-1] = err // it is in a later document of that kind
		case !again:
			reported = !k.dueToRemoval(whole, rest)
			if reported {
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

// readablePart is a part of a document without the keys that read refuses; nil if nothing is left. steps lead from
// the top of the document to that part.
func (r *Renderer) readablePart(path string, doc, node *yaml.Node, steps []step) *yaml.Node {
	alone := under(steps, node)
	if errors.Join(slices.Concat(directives(path, alone), r.refuseForVersion(path, alone))...) == nil &&
		probe(doc, steps, node) == nil {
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

// valuesAt counts the keys and values under a key of machine: or cluster:, or in the documents of a kind.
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
