// Package blueprint turns an environment file into one graph of steps: the cloud resources and
// cluster steps of the estate. Its result depends only on its input. The same graph is planned,
// applied, compared, destroyed and drawn.
//
// # Add a kind of cloud resource
//
//  1. In kinds.go, add a constant and its row in kinds, at its place in the order of creation.
//  2. In a new file here, write its spec with Kind and Attributes, and a method of builder that adds
//     the step. Call that in Build.
//  3. In a new file in internal/scaleway, write how to list, claim, apply and remove it, with its
//     handler at the end. Add the handler to handlers (kinds.go) and the listing to found (inventory.go).
//     The calls that list and read it go into internal/scaleway/resources. Add the kind to its product
//     (products.go) and, if up should delete it when it leaves the file, to optionalKinds (deletions.go).
//     In tags_table_test.go, give it a row in taggedKinds, or a reason in otherKinds.
//  4. If it costs money, add its price to Parts (internal/plan/price/part.go).
//  5. In internal/scaleway/tofu/kinds.go, add its export, or the reason why it has none. make tofu
//     asks the provider.
//
// These tests name what is missing, and where it goes:
//
//	make quick ALSO='./internal/plan/price ./internal/scaleway ./internal/scaleway/tofu'
//
// To see it run, the simulated region (internal/sim/api) has to offer the product.
package blueprint

import "net/netip"

func ID(kind Kind, name string) string { return string(kind) + "/" + name }

// Step is a resource, or a task in the cluster.
type Step struct {
	ID    string // kind/name, unique in the graph
	Kind  Kind
	Name  string // of the resource at Scaleway, or of the node
	Node  string // empty if it does not belong to one node
	Needs []string
	Spec  Spec
	Turns Turns // of its node; empty if it does not belong to one
}

// Mutability says how an attribute can change.
type Mutability int

// An attribute never changes, changes in place, or only grows.
const (
	Fixed Mutability = iota
	InPlace
	GrowOnly
)

// Attribute is a property that is compared, in a canonical text form.
type Attribute struct {
	Name    string
	Value   string
	Unknown string // why the value is not known before the run
	Mutable Mutability
	// Routine attributes are not in the file: bastide sets them itself. A plan shows them only if
	// they differ.
	Routine bool
}

// Place is where an estate is at Scaleway.
type Place struct {
	Project string `json:"project,omitempty"`
	Region  string `json:"region,omitempty"`
	Zone    string `json:"zone,omitempty"`
}

// Graph is the whole estate. Each step comes after the steps that it needs.
type Graph struct {
	Estate    string
	Place     Place
	Steps     []Step
	PublicAPI netip.Addr // of the public endpoint, once Scaleway has assigned it
	Points    int        // how many restore points the file keeps; 0 if it asks for none
	index     map[string]int

	// EdgeTargets are the steps with the addresses at which the hosts are served.
	EdgeTargets []string `json:"-"`
}

func (g *Graph) Step(id string) (Step, bool) {
	i, ok := g.index[id]
	if !ok {
		return Step{}, false
	}
	return g.Steps[i], true
}

// ServerOf is the step of a node's server.
func (g *Graph) ServerOf(node string) (Step, bool) {
	for _, k := range Servers {
		if s, ok := g.Step(ID(k, node)); ok {
			return s, true
		}
	}
	return Step{}, false
}

// Voters is how many members etcd has when all is as the file says.
func (g *Graph) Voters() int {
	s, _ := g.Step(ID(KindEtcdMembers, g.Estate))
	members, _ := s.Spec.(EtcdMembers)
	return len(members.Voters)
}

// Ends are the steps that no other step needs: a step after them comes last.
func (g *Graph) Ends() []string {
	needed := map[string]bool{}
	for _, s := range g.Steps {
		for _, n := range s.Needs {
			needed[n] = true
		}
	}
	var out []string
	for _, s := range g.Steps {
		if !needed[s.ID] {
			out = append(out, s.ID)
		}
	}
	return out
}

// Replace replaces the step with the same ID.
func (g *Graph) Replace(s Step) { g.Steps[g.index[s.ID]] = s }

func (g *Graph) add(s Step) string {
	s.ID = ID(s.Kind, s.Name)
	if g.index == nil {
		g.index = map[string]int{}
	}
	g.index[s.ID] = len(g.Steps)
	g.Steps = append(g.Steps, s)
	return s.ID
}

// Every resource that can have tags has both of these. bastide never changes or deletes a resource
// without the first one.
const (
	TagEstate  = "bastide:estate="
	TagExpires = "bastide:expires=" // when a throw-away estate may be deleted
	TagStep    = "bastide:step="
)

// TagMadeBy marks resources that the cluster's storage driver created. They belong to the estate,
// but to no step.
const (
	TagMadeBy    = "bastide:made-by="
	MadeByDriver = "storage-driver"
)

// Tags returns the tags of a step's resource.
func Tags(estateName string, step Step) []string {
	return []string{TagEstate + estateName, TagStep + step.ID}
}
