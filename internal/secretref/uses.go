package secretref

import (
	"encoding/json"
	"maps"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/input"
)

// Use is one reference to a secret.
type Use struct {
	Name    string
	StandIn string // what it gets if the value is not known
	Patch   string // the file, if it is a patch
	AddOn   string // the add-on, if the reference is not in a patch
}

// Uses is a list of references to secrets.
type Uses []Use

// UsesOf finds the references of an estate, as far as its files can be read.
func UsesOf(e *estate.Estate) Uses {
	out := usesIn(e, sources)
	for _, name := range slices.Sorted(maps.Keys(e.LoginValues())) {
		out = append(out, Use{Name: name, StandIn: standIn(name, word), AddOn: estate.LoginsName})
	}
	return out
}

// InPatches is UsesOf for the patches alone.
func InPatches(e *estate.Estate) Uses { return usesIn(e, patches) }

func usesIn(e *estate.Estate, list func(*estate.Estate) []source) Uses {
	if len(e.Secrets.Values) == 0 {
		return nil
	}
	var out Uses
	for _, s := range list(e) {
		f := filler{secrets: estate.Secrets{Values: e.Secrets.Values}}
		_, _ = f.text(s.kind, s.data) // the code that parses the file reports this error
		for _, u := range f.uses {
			u.AddOn = s.addOn
			if s.kind == Patch {
				u.Patch = s.from.name
			}
			out = append(out, u)
		}
	}
	return out
}

func (all Uses) where(keep func(Use) bool) Uses {
	return slices.DeleteFunc(slices.Clone(all), func(u Use) bool { return !keep(u) })
}

// Of returns the references to one secret.
func (all Uses) Of(name string) Uses { return all.where(func(u Use) bool { return u.Name == name }) }

// OfAddOn returns the references in an add-on, or in all add-ons if the name is empty.
func (all Uses) OfAddOn(name string) Uses {
	return all.where(func(u Use) bool { return u.AddOn != "" && (name == "" || u.AddOn == name) })
}

// OfNode returns the references in the patches of a node.
func (all Uses) OfNode(e *estate.Estate, n estate.Node) Uses {
	p := e.Talos.Patches
	role := p.Workers
	if n.Role == estate.RoleControlPlane {
		role = append([]string{estate.AuditPatchName}, p.ControlPlane...)
	}
	files := slices.Concat(p.All, role, p.Pools[n.Pool], p.Nodes[n.Name])
	return all.where(func(u Use) bool { return slices.Contains(files, u.Patch) })
}

// Unread returns the references to secrets that this run has not read. They get a stand-in, so an object or a
// configuration with such a reference must not be sent to a cluster.
func (all Uses) Unread(e *estate.Estate) Uses {
	return all.where(func(u Use) bool {
		_, known := valueOf(e.Secrets, u.Name)
		return !known
	})
}

// Names returns the sorted names of the secrets that are referred to.
func (all Uses) Names() []string {
	var out []string
	for _, u := range all {
		out = append(out, u.Name)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Values returns the values of the secrets that this run has read. They must never be printed.
func (all Uses) Values(e *estate.Estate) []string {
	var out []string
	for _, name := range all.Names() {
		if value, known := valueOf(e.Secrets, name); known {
			out = append(out, value)
		}
	}
	return out
}

// StandIn returns one harmless value that fits all references to a secret. If a field demands a form, such as a URL,
// the value has that form.
func (all Uses) StandIn(name string) string {
	plain := standIn(name, word)
	for _, u := range all.Of(name) {
		if u.StandIn != plain {
			return u.StandIn
		}
	}
	return plain
}

// Other returns a copy of the estate in which each secret has a second harmless value. Whatever renders differently
// with that copy depends on a secret.
func (all Uses) Other(e *estate.Estate) *estate.Estate {
	return e.Reading(func(name string) (string, bool) { return another(all.StandIn(name)), true })
}

// OtherFor is Other for some secrets. The rest keep their values.
func (all Uses) OtherFor(e *estate.Estate, names []string) *estate.Estate {
	return e.Reading(func(name string) (string, bool) {
		if slices.Contains(names, name) {
			return another(all.StandIn(name)), true
		}
		return valueOf(e.Secrets, name)
	})
}

// source is one of the user's texts that can refer to secrets.
type source struct {
	kind  Kind
	from  origin
	addOn string
	data  []byte
}

// largest is above the size limit of every kind of file, so that this package never refuses a file first.
const largest = 16 << 20

func read(e *estate.Estate, kind Kind, addOn string, files []string) []source {
	var out []source
	for _, file := range files {
		if estate.IsAddress(file) {
			continue // a download is not the user's text
		}
		if data, err := input.ReadFile(e.Path(file), largest); err == nil {
			out = append(out, source{kind, origin{name: file}, addOn, data})
		}
	}
	return out
}

func patches(e *estate.Estate) []source {
	p := e.Talos.Patches
	files := slices.Concat(p.All, p.ControlPlane, p.Workers,
		slices.Concat(slices.Collect(maps.Values(p.Pools))...), slices.Concat(slices.Collect(maps.Values(p.Nodes))...))
	slices.Sort(files)
	out := read(e, Patch, "", slices.Compact(files))
	if text, err := e.AuditPatch(); err == nil && text != nil {
		out = append(out, source{kind: Patch, from: origin{name: estate.AuditPatchName}, data: text})
	}
	return out
}

func sources(e *estate.Estate) []source {
	out := patches(e)
	a := e.Addons
	for _, m := range a.Manifests {
		out = append(out, read(e, Manifest, m.Name, m.Files)...)
		out = append(out, kustomizationSource(e, m)...)
	}
	for _, name := range e.PodSecrets() {
		out = append(out, source{Values, origin{name: "maintenance"}, estate.MaintainName,
			[]byte(`{"url": "${` + name + `}"}`)})
	}
	chart := func(name string, files []string, values map[string]any) {
		if text, err := json.Marshal(values); err == nil {
			out = append(out, read(e, Values, name, files)...)
			out = append(out, source{Values, inlineValues(name), name, text})
		}
	}
	for _, v := range e.BuiltInValues() {
		if v.On {
			chart(v.Name, *v.Files, v.Inline)
		}
	}
	for _, c := range a.Charts {
		chart(c.Name, c.ValuesFiles, c.Values)
	}
	return out
}
