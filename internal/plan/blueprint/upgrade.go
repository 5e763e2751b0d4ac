package blueprint

import (
	"slices"
	"strings"

	"bastide/internal/estate"
)

// TalosImage is the image that a node runs. Only `upgrade` has these steps: `up` leaves running
// images alone.
type TalosImage struct {
	Node      string
	Role      estate.Role
	Version   string
	Schematic string

	Extensions, KernelArgs string // what the schematic lists
}

func (TalosImage) Kind() Kind { return KindTalos }

func (i TalosImage) Attributes() []Attribute {
	return []Attribute{inPlace("version", i.Version), inPlace("extensions", i.Extensions),
		inPlace("kernelArgs", i.KernelArgs), inPlace("schematic", i.Schematic)}
}

// KubernetesRelease is a version that all programs of Kubernetes get on the way to the file's. Only
// `upgrade` has these steps: `up` changes no minor version.
type KubernetesRelease struct{ Version string }

func (KubernetesRelease) Kind() Kind { return KindKubernetes }

func (r KubernetesRelease) Attributes() []Attribute {
	return []Attribute{inPlace("version", r.Version)}
}

// Upgrade adds what the nodes of a live estate should run, in the order in which Talos and
// Kubernetes fit each other. Everything else comes first. Each step names all that it needs: one that is
// done already holds up nothing.
func (g *Graph) Upgrade(e *estate.Estate) {
	var first []string
	for _, s := range g.Steps {
		first = append(first, s.ID)
	}
	before, after := e.Releases()
	first = g.releases(first, before)
	all := first
	for _, n := range e.Nodes() {
		if n.Frozen {
			continue
		}
		t := e.Talos.For(n)
		all = append(all, g.add(Step{Kind: KindTalos, Name: n.Name, Node: n.Name, Needs: first,
			Spec: TalosImage{Node: n.Name, Role: n.Role, Version: t.Version, Schematic: t.SchematicID(),
				Extensions: strings.Join(t.Extensions, ", "), KernelArgs: strings.Join(t.KernelArgs, " ")}}))
	}
	g.releases(all, after)
	g.takeTurns(e)
}

// releases adds versions of Kubernetes, one after the other, and returns all steps until then.
func (g *Graph) releases(needs, versions []string) []string {
	for _, v := range versions {
		needs = append(slices.Clip(needs), g.add(Step{Kind: KindKubernetes, Name: v, Needs: needs, Spec: KubernetesRelease{v}}))
	}
	return slices.Clip(needs)
}
