package blueprint

// These steps are in a graph only while they have work. The cluster layer adds them when it sees that.

// Form is the form of all machine configurations. A node gets that of its Talos after it is upgraded.
type Form struct{ Of string }

func (Form) Kind() Kind { return KindForm }

func (f Form) Attributes() []Attribute { return []Attribute{inPlace("form", f.Of)} }

// Manifests are the objects that Talos creates in Kubernetes and never changes.
type Manifests struct{ State string }

func (Manifests) Kind() Kind { return KindManifests }

func (m Manifests) Attributes() []Attribute { return []Attribute{inPlace("objects", m.State)} }

// Finish adds a step of the whole cluster after all others, and returns its ID.
func (g *Graph) Finish(spec Spec) string {
	if s, there := g.Step(ID(spec.Kind(), g.Estate)); there {
		return s.ID
	}
	var all []string
	for _, s := range g.Steps {
		all = append(all, s.ID)
	}
	return g.add(Step{Kind: spec.Kind(), Name: g.Estate, Needs: all, Spec: spec})
}
