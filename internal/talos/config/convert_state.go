package config

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/configpatcher"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"
	"go.yaml.in/yaml/v4"
)

// bastide does not convert a patch for Talos 1.13, because its lists and deletions depend on the configuration.
// Instead, the configuration goes to the older form (lower), Talos's library merges the patch, and the result goes back
// into documents (lift). What no document can hold keeps its section in the older form (settle).

// conversion is a configuration of Talos 1.14 as plain maps, so that settings can move between older keys and
// documents.
type conversion struct {
	main    tree            // machine: and cluster:
	docs    map[string]tree // the documents that have older keys, by name
	others  []documents.Document
	control bool // it is of a control plane node

	proxyFlags tree // of KubeProxyConfig, before lower
}

func conversionOf(p config.Provider, control bool) (*conversion, error) {
	s := &conversion{main: tree{}, docs: map[string]tree{}, control: control}
	for _, d := range p.Documents() {
		if d.Kind() != mainKind && !converted(d.Kind()) {
			s.others = append(s.others, d)
			continue
		}
		doc, err := treeOf(d)
		if err != nil {
			return nil, err
		}
		if d.Kind() == mainKind {
			s.main = doc
		} else {
			s.docs[documentName(d)] = doc
		}
	}
	return s, nil
}

// converted says whether older keys end up in a kind of document.
func converted(kind string) bool {
	return slices.ContainsFunc(slices.Concat(moves, switches), func(m move) bool { return m.kind == kind }) ||
		slices.ContainsFunc(lists, func(l list) bool { return l.kind == kind }) ||
		slices.Contains([]string{k8s.KubeFlannelCNIConfig, k8s.KubeAPIServerCAConfig, k8s.KubeAuthenticationConfig,
			k8s.KubeAuthorizerConfig}, kind)
}

// doc is a document by its name, such as KernelModuleConfig/nbd. It is created if it is missing.
func (s *conversion) doc(name string) tree {
	if s.docs[name] == nil {
		kind, own, named := strings.Cut(name, "/")
		s.docs[name] = tree{"apiVersion": "v1alpha1", "kind": kind}
		if named {
			s.docs[name]["name"] = own
		}
	}
	return s.docs[name]
}

// named are the names of the documents of one kind, in their order.
func (s *conversion) named(kind string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.docs)), func(name string) bool {
		return !strings.HasPrefix(name, kind+"/")
	})
}

// merge applies machine: and cluster: of a patch.
func (s *conversion) merge(patch []documents.Document) error {
	main, err := load(s.main)
	if err != nil {
		return err
	}
	if main, err = merge(main, patch); err != nil {
		return err
	}
	s.main = tree{}
	if c := main.RawV1Alpha1(); c != nil {
		s.main, err = treeOf(c)
	}
	return err
}

// provider turns the maps back into a configuration of Talos's library.
func (s *conversion) provider() (config.Provider, error) {
	all := []tree{s.main}
	for _, name := range slices.Sorted(maps.Keys(s.docs)) {
		all = append(all, s.docs[name])
	}
	p, err := load(all...)
	if err != nil {
		return nil, err
	}
	return container.New(append(p.Clone().Documents(), s.others...)...)
}

func load(docs ...tree) (config.Provider, error) {
	texts := make([][]byte, len(docs))
	for i, doc := range docs {
		var err error
		if texts[i], err = yaml.Marshal(quoted(doc)); err != nil {
			return nil, fmt.Errorf("encode a document: %w", err)
		}
	}
	return configloader.NewFromBytes(bytes.Join(texts, []byte("---\n")))
}

// quotedText is a text of several lines. Without quotes, the encoder breaks one in a list that begins with a space.
type quotedText string

func (q quotedText) MarshalYAML() (any, error) {
	return &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: string(q)}, nil
}

// quoted is a copy of a value in which each text of several lines is a quotedText.
func quoted(value any) any {
	switch v := value.(type) {
	case tree:
		out := tree{}
		for key, inner := range v {
			out[key] = quoted(inner)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, inner := range v {
			out[i] = quoted(inner)
		}
		return out
	case string:
		if strings.Contains(v, "\n") && utf8.ValidString(v) {
			return quotedText(v)
		}
	}
	return value
}

// merge applies the documents of a patch to a copy of a configuration, with Talos's library.
func merge(p config.Provider, patch []documents.Document) (config.Provider, error) {
	c, err := container.New(patch...)
	if err != nil {
		return nil, err
	}
	p = p.Clone()
	if main := p.RawV1Alpha1(); main != nil && main.ClusterConfig != nil && main.ClusterConfig.Endpoint() != nil {
		own := *main.ClusterConfig.Endpoint() // clones share it, and the library changes it in place
		main.ClusterConfig.ControlPlane.Endpoint.URL = &own
	}
	return configpatcher.StrategicMerge(p, configpatcher.NewStrategicMergePatch(c))
}

// get is the value under a path; nil if there is none.
func (t tree) get(path string) any {
	key, rest, deeper := strings.Cut(path, ".")
	if !deeper {
		return t[key]
	}
	part, _ := t[key].(tree)
	return part.get(rest)
}

// cut removes the value under a path and returns it; nil if it is empty. Parts that it empties go too.
func (t tree) cut(path string) any {
	key, rest, deeper := strings.Cut(path, ".")
	if !deeper {
		if value := t.pull(key); !empty(value) {
			return value
		}
		return nil
	}
	part, is := t[key].(tree)
	if !is {
		return nil
	}
	value := part.cut(rest)
	if len(part) == 0 && key != "machine" && key != "cluster" && key != "features" {
		delete(t, key)
	}
	return value
}

// put sets a value that is not empty. A mapping joins the one that is there.
func (t tree) put(path string, value any) {
	if empty(value) {
		return
	}
	have, merges := t.get(path).(tree)
	if more, is := value.(tree); is && merges {
		maps.Copy(have, more)
	} else {
		t.set(path, value)
	}
}

func empty(value any) bool {
	switch v := value.(type) {
	case tree:
		return len(v) == 0
	case []any:
		return len(v) == 0
	}
	return value == nil || value == ""
}

// settings are the keys of a document that say something.
func (t tree) settings() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t)), func(key string) bool {
		return key == "apiVersion" || key == "kind" || empty(t[key])
	})
}

func itemsOf(value any) []any {
	items, _ := value.([]any)
	return items
}
