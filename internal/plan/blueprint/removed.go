package blueprint

import (
	"slices"

	"bastide/internal/estate"
)

// RemovedNode is a node that is no longer in the file, but still exists. It is never in the
// graph: the plan adds it after all other steps.
type RemovedNode struct {
	Node  string
	Pool  string
	Index int
	Parts []RemovedPart // its resources at Scaleway; none if only Kubernetes knows the node
}

// RemovedPart is a resource that is deleted with the node.
type RemovedPart struct {
	Kind    Kind
	Name    string
	CloudID string
	Spec    Spec // for its price
}

func (RemovedNode) Kind() Kind { return KindRemovedNode }

// Attributes returns nothing, because a removed node is not compared.
func (RemovedNode) Attributes() []Attribute { return nil }

// Votes reports whether it is a control plane node.
func (n RemovedNode) Votes() bool { return n.Pool == estate.ControlPlanePool }

// Has reports whether the node still has a resource of this kind.
func (n RemovedNode) Has(k Kind) bool {
	return slices.ContainsFunc(n.Parts, func(p RemovedPart) bool { return p.Kind == k })
}

// Runs reports whether the node still has a server.
func (n RemovedNode) Runs() bool { return slices.ContainsFunc(Servers, n.Has) }
