package config

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/encoder"
	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"
	"github.com/siderolabs/talos/pkg/machinery/config/types/network"
	"github.com/siderolabs/talos/pkg/machinery/config/types/runtime"
	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// view is a configuration in the form before Talos 1.14. Rules and comparisons use this one form
// for all versions, so that the form alone makes no difference.
type view struct {
	config.Provider
	rest  string // what this form has no key for, as YAML; may be secret
	newer bool   // it was written with the documents of 1.14
}

// older converts documents of Talos 1.14 to keys of machine: and cluster:. Other documents stay.
func older(p config.Provider) (view, error) {
	if v, is := p.(view); is {
		return v, nil
	}
	if !slices.ContainsFunc(p.Documents(), moved) {
		return view{Provider: p}, nil
	}
	root, rest := tree{}, tree{}
	var found []tree
	var stay []documents.Document
	for _, d := range p.Documents() {
		if d.Kind() != mainKind && !moved(d) {
			stay = append(stay, d)
			continue
		}
		doc, err := treeOf(d)
		if err != nil {
			return view{}, err
		}
		if d.Kind() == mainKind {
			root = doc
		} else {
			found = append(found, doc)
		}
	}
	// KubeAuthenticationConfig adds flags to those of KubeAPIServerConfig, so it has to come later.
	slices.SortStableFunc(found, func(a, b tree) int { return strings.Compare(fmt.Sprint(a["kind"]), fmt.Sprint(b["kind"])) })
	for _, doc := range found {
		name := fmt.Sprint(doc["kind"], "/", doc["name"])
		root.take(doc)
		if plainResolver(doc) {
			read, err := load(doc)
			if err != nil {
				return view{}, fmt.Errorf("read the older form: %w", err)
			}
			stay = append(stay, read.Documents()...)
			continue
		}
		doc.trim()
		if len(doc) > 0 {
			rest[name] = doc
		}
	}
	root.complete()
	read, err := load(root)
	if err != nil {
		return view{}, fmt.Errorf("read the older form: %w", err)
	}
	whole, err := container.New(append(read.Clone().Documents(), stay...)...)
	if err != nil || len(rest) == 0 {
		return view{Provider: whole, newer: true}, err
	}
	text, err := yaml.Marshal(rest)
	return view{whole, string(text), true}, err
}

// plainResolver says whether a document is a ResolverConfig with settings, all of which Talos 1.13 knows.
func plainResolver(doc tree) bool {
	return doc["kind"] == network.ResolverKind && len(doc.settings()) > 0 &&
		!slices.ContainsFunc(itemsOf(doc["nameservers"]), func(item any) bool {
			server, _ := item.(tree)
			return len(server) > 1
		})
}

// TextFor is the configuration that a node can get which runs some version of Talos and has this
// configuration now.
func (c Rendered) TextFor(version string, have []byte) ([]byte, error) {
	text, err := c.bytes, error(nil)
	if !c.frozen { // it keeps its form
		text, err = c.formFor(version)
	}
	if err != nil {
		return nil, err
	}
	return c.keepIn(text, have)
}

// formFor is the configuration in the form of a version: during an upgrade, nodes have two.
func (c Rendered) formFor(version string) ([]byte, error) {
	m, known := estate.MinorOf(version)
	if !known || m.Documents {
		return c.bytes, nil
	}
	if !c.older.newer {
		return c.bytes, nil
	}

	form := c.older
	if c.omitted.Isolation { // the node goes on without it
		plain, err := container.New(withoutProfile(form)...)
		if err != nil {
			return nil, err
		}
		form.Provider = plain
	}
	if what := cmp.Or(form.tooNew(), namedVolume(form)); what != "" {
		if what == runtime.SecurityProfileConfigKind {
			what += " (talos.workloadIsolation)"
		}
		return nil, outcome.Refuse(c.Node+" cannot use its configuration yet", "it runs Talos "+version+", which has no "+what,
			"upgrade the node first, or remove it from the file until then")
	}
	_, text, err := reread(form.Provider)
	return text, err
}

// tooNew names something that only Talos 1.14 has; empty if there is nothing.
func (v view) tooNew() string {
	for _, d := range v.Documents() {
		if slices.Contains(since114, d.Kind()) {
			return d.Kind()
		}
	}
	kind, _, _ := strings.Cut(v.rest, "/")
	return kind
}

// mainKind is the document that holds machine: and cluster:.
const mainKind = "v1alpha1"

// reshaped are the documents that have another shape in the older form.
var reshaped = strings.Fields(`KubeAPIServerCAConfig KubeAggregatorCAConfig KubeServiceAccountConfig KubeAdmissionControlConfig
	KubeAuthorizerConfig KubeInlineManifestConfig KubeExternalManifestConfig KubeStaticPodConfig KernelModuleConfig
	KubeEtcdEncryptionConfig KubeFlannelCNIConfig`)

// moved says whether the older form has keys for a document. Earlier versions know ResolverConfig
// too, without the node's own DNS.
func moved(d documents.Document) bool {
	switch doc := d.(type) {
	case *network.ResolverConfigV1Alpha1:
		return !reflect.ValueOf(doc.ResolverHostDNS).IsZero()
	case *k8s.KubeAuthenticationConfigV1Alpha1:
		_, flags := flagsOf(doc.AuthConfig.Object)
		return flags
	}
	return slices.Contains(reshaped, d.Kind()) || slices.ContainsFunc(moves, func(m move) bool { return m.kind == d.Kind() })
}

// tree is YAML by key.
type tree map[string]any

func treeOf(d documents.Document) (tree, error) {
	text, err := encodeDocument(d)
	if err != nil {
		return nil, err
	}
	out := tree{}
	if yaml.Unmarshal(text, &out) == nil {
		return out, nil
	}
	node, err := encoder.NewEncoder(d, encoder.WithComments(encoder.CommentsDisabled)).Marshal() // see quotedText
	if err == nil {
		err = node.Decode(&out)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", d.Kind(), err)
	}
	return out, nil
}

// in is the part under a path. It is created if it is missing.
func (t tree) in(path ...string) tree {
	for _, key := range path {
		next, ok := t[key].(tree)
		if !ok {
			next = tree{}
			t[key] = next
		}
		t = next
	}
	return t
}

// at splits a path such as machine.kubelet.image into the part that holds the value, and its key.
func (t tree) at(path string) (tree, string) {
	keys := strings.Split(path, ".")
	return t.in(keys[:len(keys)-1]...), keys[len(keys)-1]
}

func (t tree) set(path string, value any) {
	part, key := t.at(path)
	part[key] = value
}

func (t tree) add(path string, item any) {
	part, key := t.at(path)
	list, _ := part[key].([]any)
	part[key] = append(list, item)
}

// pull removes a value and returns it.
func (t tree) pull(key string) any {
	value := t[key]
	delete(t, key)
	return value
}

// trim removes empty parts.
func (t tree) trim() {
	for key, value := range t {
		part, is := value.(tree)
		if is {
			part.trim()
		}
		if value == nil || is && len(part) == 0 || slices.Contains([]string{"kind", "apiVersion", "name"}, key) {
			delete(t, key)
		}
	}
}
