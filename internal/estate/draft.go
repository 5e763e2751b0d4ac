package estate

import (
	"reflect"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Draft is the file of a new environment that extends a base. Its methods name fields by paths such as admin.cidrs.
type Draft struct {
	// Base is what the base says, with paths that start at the new file. It is not validated, and may be partial.
	Base *Estate

	file, name string
	base, own  *yaml.Node
}

// NewDraft reads the base of a file that does not exist yet. The error is Problems.
func NewDraft(file, name, extends string) (*Draft, error) {
	s := newSource(file)
	base := s.readBase(textNode(extends))
	if base != nil {
		base = s.extend(base)
	}
	if err := s.problems.inFileOrder().orNil(); err != nil {
		return nil, err
	}
	d := &Draft{Base: &Estate{}, file: file, name: name, base: base, own: mappingNode()}
	s.decodeInto(base, reflect.ValueOf(d.Base).Elem(), "") // Finish reports the problems that remain
	d.Set("apiVersion", APIVersion)
	d.Set("kind", Kind)
	d.Set("name", name)
	d.Set(extendsKey, extends)
	return d, nil
}

// Set gives a field its own value.
func (d *Draft) Set(path, value string) { d.put(path, textNode(value)) }

// SetList gives a field its own list.
func (d *Draft) SetList(path string, values []string) {
	for _, value := range values {
		d.add(path, textNode(value))
	}
}

// OwnVersions copies the versions of Talos, Kubernetes and Cilium into the file, and those that the base names for
// other built-in add-ons, so that an upgrade of the base does not change the new estate. The rest of the draft has to
// be complete.
func (d *Draft) OwnVersions() error {
	_, e, err := d.Finish()
	if err != nil {
		return err
	}

	d.Set("talos.version", e.Talos.Version)
	d.Set("kubernetes.version", e.Kubernetes.Version)
	for _, p := range Programs {
		pinned := p.Field == ciliumField || valueAtPath(d.base, p.Field) != nil
		if version, runs := p.version(e); runs && pinned {
			d.Set(p.Field, version)
		}
	}
	return nil
}

// Finish returns the text of the file, and the estate that it describes together with its base.
func (d *Draft) Finish() ([]byte, *Estate, error) {
	text, err := Whole{Root: d.own}.YAML(false)
	if err != nil {
		return nil, nil, err
	}
	e, err := Parse(d.file, text)
	return text, e, err
}

// put adds a field that the file does not have yet.
func (d *Draft) put(path string, value *yaml.Node) {
	at := d.own
	keys := strings.Split(path, ".")
	for _, key := range keys[:len(keys)-1] {
		if valueAt(at, key) == nil {
			at.Content = append(at.Content, textNode(key), mappingNode())
		}
		at = valueAt(at, key)
	}
	at.Content = append(at.Content, textNode(keys[len(keys)-1]), value)
}

// add appends items to a list of the file.
func (d *Draft) add(path string, items ...*yaml.Node) {
	if list := valueAtPath(d.own, path); list != nil {
		list.Content = append(list.Content, items...)
		return
	}
	d.put(path, &yaml.Node{Kind: yaml.SequenceNode, Content: items})
}

func valueAtPath(n *yaml.Node, path string) *yaml.Node {
	return valueAt(n, strings.Split(path, ".")...)
}

// textNode has quotes where YAML would read another type.
func textNode(text string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
	if plain, err := yaml.Marshal(text); err != nil || string(plain) != text+"\n" {
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

// mappingNode takes keys and values in turns.
func mappingNode(texts ...string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode}
	for _, text := range texts {
		n.Content = append(n.Content, textNode(text))
	}
	return n
}
