package images

import (
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/store"
	"bastide/internal/talos"
)

// List is the estate's images, and what uses each one.
type List struct {
	Snapshots []PinnedSnapshot
	Objects   []PinnedObject
	Nodes     []talos.Running // what they run; nil if they were not asked
	NotAsked  string          // why nodes were not asked
	wanted    []wanted        // by the file: one for each disk image; none if bastide builds none
	unmade    map[string]bool // nodes of the file that have no server yet
}

// wanted is an image of the file: the steps of its snapshot in the home zone and of its file, and the file's key.
type wanted struct{ snapshot, object, key string }

// is reports whether a step is the image's snapshot, in any zone.
func (w wanted) is(step string) bool {
	return step == w.snapshot || strings.HasPrefix(step, w.snapshot+"_")
}

// PinnedSnapshot is a snapshot and what uses it.
type PinnedSnapshot struct {
	scaleway.Image
	Pins []string
}

// PinnedObject is an image file in the bucket and what uses it.
type PinnedObject struct {
	store.StoredImage
	Pins []string
}

const byFile = "the file"

// Pin finds out which images the file, volumes and running imports use. Images of other estates are
// not listed, because they have those estates' tags.
func Pin(e *estate.Estate, inv *scaleway.Inventory, objects []store.StoredImage) *List {
	out := &List{}
	for _, disk := range e.Disks() {
		if e.Talos.MakesImage() {
			name := blueprint.ImageOf(disk)
			out.wanted = append(out.wanted, wanted{blueprint.ID(blueprint.KindSnapshot, name+"-"+e.Name), blueprint.ID(blueprint.KindImageObject, name),
				blueprint.ImageKey(name)})
		}
	}
	for _, w := range out.wanted {
		digest := ""
		for _, o := range objects {
			if o.Key == w.key && o.Image != nil {
				digest = o.Image.Digest
			}
		}
		for _, i := range inv.Images() {
			if w.is(i.Step) {
				inv.Prove(i.Step, w.object, digest)
			}
		}
	}
	importing := map[string]string{}
	for _, i := range inv.Images() {
		p := PinnedSnapshot{Image: i}
		if out.wants(i.Step) && !i.Second && i.Doubt == "" {
			p.Pins = append(p.Pins, byFile)
		}
		for _, v := range i.Volumes {
			p.Pins = append(p.Pins, "volume "+v)
		}
		if i.Running() {
			p.Pins = append(p.Pins, "its running import")
			importing[blueprint.ImageKey(blueprint.ImageFor(i.Arch, i.Talos, i.Schematic))] = i.Name
		}
		out.Snapshots = append(out.Snapshots, p)
	}
	for _, o := range objects {
		p := PinnedObject{StoredImage: o}
		if out.wantsFile(o.Key) {
			p.Pins = append(p.Pins, byFile)
		}
		if by := importing[o.Key]; by != "" {
			p.Pins = append(p.Pins, "the import of "+by)
		}
		out.Objects = append(out.Objects, p)
	}
	return out
}

func (i *List) wants(step string) bool {
	return slices.ContainsFunc(i.wanted, func(w wanted) bool { return w.is(step) })
}

func (i *List) wantsFile(key string) bool {
	return slices.ContainsFunc(i.wanted, func(w wanted) bool { return w.key == key })
}

// Ran adds what the nodes run, or why they were not asked.
func (i *List) Ran(inv *scaleway.Inventory, nodes []talos.Running, notAsked string) {
	i.Nodes, i.NotAsked = nodes, notAsked
	if inv.HasServers() {
		i.onlyServers(inv)
	}
	i.keepWhatRuns()
}

// keepWhatRuns pins the images that nodes run, because a node's volume may come from another image.
// A node that does not answer may run any of them. If several snapshots have the same content, the
// first one is enough.
func (i *List) keepWhatRuns() {
	for n := range i.Snapshots {
		s := &i.Snapshots[n]
		if s.Step != "" && !s.Second && s.Doubt == "" {
			s.Pins = append(s.Pins, i.runs(blueprint.ImageName(s.Talos, s.Schematic), s.Talos)...)
		}
	}
	for n := range i.Objects {
		o := &i.Objects[n]
		name := strings.TrimSuffix(strings.TrimPrefix(o.Key, blueprint.ImagePrefix), ".qcow2")
		version := ""
		if o.Image != nil {
			version = o.Image.Talos
		}
		o.Pins = append(o.Pins, i.runs(name, version)...)
	}
}

// runs returns the nodes that run an image, or may run it. version is empty if only the image's
// name is known.
func (i *List) runs(name, version string) (pins []string) {
	name = strings.TrimSuffix(name, "-"+estate.ARM) // nodes do not say for which processor their image is
	if i.NotAsked != "" {
		pins = append(pins, "nodes that did not answer")
	}
	for _, n := range i.Nodes {
		switch {
		case i.unmade[n.Node]:
		case n.Unread != "":
			pins = append(pins, "node "+n.Node+", which did not say what it runs")
		case n.Schematic == "" && (version == n.Talos || version == "" && strings.HasPrefix(name, blueprint.ImageName(n.Talos, ""))):
			pins = append(pins, "node "+n.Node+", which does not say its schematic")
		case n.Schematic != "" && name == blueprint.ImageName(n.Talos, n.Schematic):
			pins = append(pins, "node "+n.Node)
		}
	}
	return pins
}

// onlyServers ignores nodes that do not exist yet, and adds servers that are no longer in the file,
// which were not asked.
func (i *List) onlyServers(inv *scaleway.Inventory) {
	asked, servers := map[string]bool{}, map[string]bool{}
	for _, n := range i.Nodes {
		asked[n.Node] = true
	}
	for _, it := range inv.Items {
		if it.Kind != blueprint.KindServer {
			continue
		}
		name := strings.TrimPrefix(it.Step, string(blueprint.KindServer)+"/")
		servers[name] = true
		if !asked[name] && i.NotAsked == "" {
			asked[name] = true
			servers[it.Name] = true
			i.Nodes = append(i.Nodes, talos.Running{Node: it.Name, Unread: "it is not in the file"})
		}
	}
	i.unmade = map[string]bool{}
	for _, n := range i.Nodes {
		i.unmade[n.Node] = !servers[n.Node]
	}
}

// Unpinned is what prune deletes.
type Unpinned struct {
	Snapshots []PinnedSnapshot
	Objects   []PinnedObject
}

// Unpinned are the images that nothing uses.
func (i *List) Unpinned() Unpinned {
	return i.without(func(s PinnedSnapshot) bool { return len(s.Pins) > 0 }, func(o PinnedObject) bool { return len(o.Pins) > 0 })
}

func (i *List) without(snapshot func(PinnedSnapshot) bool, object func(PinnedObject) bool) Unpinned {
	return Unpinned{slices.DeleteFunc(slices.Clone(i.Snapshots), snapshot), slices.DeleteFunc(slices.Clone(i.Objects), object)}
}

// Plan deletes them all.
func (u Unpinned) Plan(estate string) plan.Plan {
	p := plan.Plan{Estate: estate}
	remove := func(kind blueprint.Kind, id, name string, spec blueprint.Spec) {
		step := blueprint.Step{ID: blueprint.ID(kind, id), Kind: kind, Name: name, Spec: spec}
		p.Actions = append(p.Actions, plan.Action{Step: step, Op: plan.Delete, Reason: "unused", Disruption: plan.None})
	}
	for _, s := range u.Snapshots {
		id := s.Name
		if s.Step == "" || s.Second {
			id += " " + s.CloudID
		}
		remove(blueprint.KindSnapshot, id, s.Name, s.Spec)
	}
	for _, o := range u.Objects {
		name := strings.TrimSuffix(strings.TrimPrefix(o.Key, blueprint.ImagePrefix), ".qcow2")
		remove(blueprint.KindImageObject, name, name, blueprint.ImageObject{Key: o.Key})
	}
	return p
}

// Replaced is what has to be deleted before the image can be rebuilt: its file and all its
// snapshots. It refuses if a volume, a node or an import may use one, because then the nodes would
// not be alike.
func (i *List) Replaced(name string) (Unpinned, error) {
	out := i.without(func(s PinnedSnapshot) bool { return !i.wants(s.Step) },
		func(o PinnedObject) bool { return !i.wantsFile(o.Key) })
	var users []string
	for _, s := range out.Snapshots {
		users = append(users, s.Pins...)
	}
	for _, o := range out.Objects {
		users = append(users, o.Pins...)
	}
	users = slices.DeleteFunc(users, func(p string) bool { return p == byFile })
	if len(users) > 0 {
		slices.Sort(users)
		return Unpinned{}, outcome.Refuse("the image of "+name+" was not rebuilt",
			"it is used by "+strings.Join(slices.Compact(users), ", "),
			"wait for the import to end and make sure that all nodes answer, or keep the image")
	}
	return out, nil
}
