package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/outcome"
	"bastide/internal/outcome/mask"
)

// Aliases can make a small patch so large that merging it takes seconds. These checks come before that.

// shrinking are the keys whose lists can lose items: sets, and lists whose items merge by name.
var shrinking = strings.Fields(`certSANs certExtraSANs validSubnets advertisedSubnets listenSubnets
	modules interfaces admissionControl exemptions`)

// leastBytes is the least that a value adds to a configuration. Talos writes each item on a line of its own,
// with two or more spaces for each level.
func leastBytes(node *yaml.Node, depth int) (size int) {
	switch node.Kind {
	case yaml.SequenceNode:
		for _, item := range node.Content {
			size += leastBytes(item, depth+1)
		}
	case yaml.MappingNode:
		for _, pair := range pairsOf(node) {
			if isDirective(pair[0]) {
				return 0
			}
			if !slices.Contains(shrinking, pair[0].Value) {
				size += leastBytes(pair[1], depth+1)
			}
		}
	default:
		switch tag := node.ShortTag(); {
		case tag == "!!str" && node.Value != "":
			size = 2*depth + len(node.Value) + 1
		case tag != "!!null" && !slices.Contains([]string{"", "0", "false"}, strings.ToLower(node.Value)):
			// Talos may omit those
			size = 2*depth + 2
		}
	}
	return size
}

// section is a document of a patch, or a key directly under its machine: or cluster:.
type section struct {
	name  string // such as KubeletConfig or machine.files
	line  int
	value *yaml.Node
}

// growingSections are the sections of a patch that a merge cannot make smaller.
func growingSections(docs []*yaml.Node) (out []section) {
	for _, doc := range docs {
		if kind, _ := scalar(doc, "kind"); kind != "" {
			out = append(out, section{kind, doc.Line, doc})
			continue
		}
		for _, top := range pairsOf(doc) {
			for _, pair := range pairsOf(top[1]) {
				if !slices.Contains(shrinking, pair[0].Value) {
					name := mask.Key(top[0].Value) + "." + mask.Key(pair[0].Value)
					out = append(out, section{name, pair[0].Line, pair[1]})
				}
			}
		}
	}
	return out
}

// laterDocuments are those of the patches that any node gets after this patch. used is false if no node gets it.
func (r *Renderer) laterDocuments(path string) (later []*yaml.Node, used bool) {
	var others []string
	for _, n := range r.nodes {
		paths := r.allPatchesOf(n)
		if i := slices.Index(paths, path); i >= 0 {
			used = true
			others = append(others, paths[i+1:]...)
		}
	}
	for _, other := range unique(others) {
		later = append(later, r.parsed(other)...)
	}
	return later, used
}

// oversize refuses a patch that is too large for any configuration, and names its largest section. A section does not
// count if a later document may replace it. A patch with few values merges quickly, so its result is checked instead.
func (r *Renderer) oversize(path string, docs []*yaml.Node) error {
	if valuesIn(docs...) <= manyValues || leastBytes(&yaml.Node{Kind: yaml.SequenceNode, Content: docs}, 0) <= MaxSize {
		return nil
	}
	later, used := r.laterDocuments(path)
	var total, largestSize int
	var largest section
	for _, s := range growingSections(docs) {
		replaces := func(doc *yaml.Node) bool { return mayReplace(doc, s.name, slices.Contains(docs, doc)) }
		if slices.ContainsFunc(slices.Concat(later, docs), replaces) {
			continue
		}
		size := leastBytes(s.value, -1) // the documents of Talos 1.14 have fewer levels
		total += size
		if size > largestSize {
			largest = s
			largestSize = size
		}
	}
	if !used || total <= MaxSize {
		return nil
	}
	return outcome.Refuse(at(path, largest.line)+": "+largest.name+" is too large",
		fmt.Sprintf("with its aliases written out, the patch has %d bytes or more, and at most %d are sent to a node",
			total, MaxSize),
		"make it smaller, or deliver large manifests another way")
}

// mayReplace says whether a document has the same section or kind as a part of a patch, in either form.
// If it is of the same file, only the other form counts.
func mayReplace(doc *yaml.Node, part string, sameFile bool) bool {
	kind, _ := scalar(doc, "kind")
	if key, _ := lookup(doc, part); key != nil || kind == part {
		return !sameFile
	}
	return slices.ContainsFunc(slices.Concat(moves, places), func(m move) bool {
		key, _ := lookup(doc, m.old)
		return (m.kind == part && key != nil) || (m.kind == kind && strings.HasPrefix(m.old+".", part+"."))
	})
}

// dropCopies removes the lists and mappings that an alias repeats in one list. A copy has the place of its anchor.
func dropCopies(nodes []*yaml.Node) {
	for _, node := range nodes {
		if node.Kind == yaml.SequenceNode {
			seen := map[[2]int]bool{}
			node.Content = slices.DeleteFunc(node.Content, func(item *yaml.Node) bool {
				place := [2]int{item.Line, item.Column}
				double := seen[place]
				seen[place] = true
				return double && item.Kind != yaml.ScalarNode
			})
		}
		dropCopies(node.Content)
	}
}

// manyValues is the size from which a patch is slow to merge.
const manyValues = 20_000

// patchWithLarge is patchWith for a patch that is slow to merge, so it stops at the first mistake.
// It looks for unknown keys first, in a copy with short lists.
func (r *Renderer) patchWithLarge(d draft, path string, docs []*yaml.Node, rules rules) (draft, []error) {
	short := make([]*yaml.Node, len(docs))
	for i, doc := range docs {
		short[i] = shortened(doc)
	}
	if loaded := loadPatch(short); loaded != nil && valuesIn(short...) <= manyValues {
		var k keyRefusal
		if _, err := rules.merged(d, loaded, source{path, docs, short}); errors.As(err, &k) && k.kind == unknownField {
			return d, []error{err}
		}
	} else if loaded == nil {
		if wrong := r.explain(path, short); len(wrong) > 0 {
			return d, wrong
		}
	}
	loaded, _, err := r.read(path)
	if loaded != nil {
		var next draft
		if next, err = rules.merged(d, loaded, source{path, docs, docs}); err == nil {
			d = next
		}
	}
	return d, parts(err)
}

// shortened is a copy whose lists have their first items alone.
func shortened(node *yaml.Node) *yaml.Node {
	short := *node
	short.Content = nil
	for i, inner := range node.Content {
		if node.Kind != yaml.SequenceNode || i < 2 {
			short.Content = append(short.Content, shortened(inner))
		}
	}
	return &short
}
