// Package plan compares the estate with the file and says what has to happen, in which order and
// what it disrupts. It is pure: values in, values out.
package plan

import (
	"errors"
	"maps"
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
)

// Observed is an existing resource or cluster step, in the terms of the graph. References in Spec
// are step IDs; a reference to something else is "foreign:" and its Scaleway ID.
type Observed struct {
	Step    string // step ID
	CloudID string // Scaleway's ID; empty for cluster steps
	Zone    string
	Status  string        // the provider's own word
	Settled bool          // false while Status is on its way to another
	Dead    bool          // of a worker that is removed: its kubelet is silent
	Owner   string        // who manages it, if that is not bastide
	Broken  string        // why it can never become what is wanted (status error, locked); empty when it can
	Remedy  advice.Advice // what a person can do about that, where more than the file's change helps
	Spec    blueprint.Spec
	Digest  string // of the content of an object, where it was proven; empty for all else
	// Cost is the disruption of the change, if the observer knows it better than the kind; Detail
	// is the difference line by line, without secrets.
	Cost   Disruption
	Detail Lines
	Why    string // why it has to change, where the names of its attributes do not say it
	Losses []Loss // what Detail names as lost
	// Uncompared are the parts that a reader could not compare.
	Uncompared []string
	// Damage and Repair are the two parts of Broken, if that also says how a person repairs the resource.
	Damage string
	Repair advice.Advice

	// SparesWorkers says that a control plane node differs only in what no new worker would get.
	SparesWorkers bool

	// Unmask shows the values that Detail masks; optional.
	Unmask Unmask `json:"-"`
}

// Damaged returns the observation as broken, with what a person has to do at the resource. repair may be empty.
func (o Observed) Damaged(damage string, repair advice.Advice) Observed {
	o.Damage = damage
	o.Repair = repair
	o.Broken = damage
	if !repair.IsZero() {
		o.Broken += "; " + repair.Text
	}
	return o
}

// Stray has the estate's tags although no step explains it: the file no longer has it, or two
// resources claim the same step.
type Stray struct {
	Kind    blueprint.Kind
	Step    string // the step that its tag names
	CloudID string
	Name    string
	Why     string
	Spec    blueprint.Spec // what it is, for its price; nil where that is not known

	Deletion *Deletion // nil unless up can delete it
}

type Live struct {
	Steps  map[string]Observed
	Strays []Stray
	Points []Stray // the snapshots of volumes that belong to restore points
	// Created is what the cluster created at Scaleway, if it was read.
	Created []Stray
	// Aside are volumes that their nodes no longer use, and that are kept on purpose.
	Aside []Stray
	// Pending is what the user has to complete, in lines.
	Pending []string
	// Unreachable says, by step ID, why a cluster step could not be read. Such a step is unknown,
	// not absent.
	Unreachable map[string]string
	Renewed     []string // disks that the user wants to be written again
	Others      []string // estates of the same project
	Warnings    []string // what a person may not have meant, where a layer found that
	// Stakes says, by step ID, what the steps take away that drain a node or delete its data.
	Stakes map[string]Stake
	// Held names the backup at whose version a restore holds each add-on that differs from the file.
	Held map[string]string
	// HeldBack lists the changes that those holds prevent, without secrets.
	HeldBack []string
}

func (l Live) Get(stepID string) (Observed, bool) {
	o, ok := l.Steps[stepID]
	return o, ok
}

func (l *Live) Merge(other Live) {
	if l.Steps == nil {
		l.Steps = map[string]Observed{}
	}
	for k, v := range other.Steps {
		l.Steps[k] = v
	}
	l.Strays = append(l.Strays, other.Strays...)
	l.Created = append(l.Created, other.Created...)
	l.Points = append(l.Points, other.Points...)
	l.Aside = append(l.Aside, other.Aside...)
	l.Pending = append(l.Pending, other.Pending...)
	l.Others = append(l.Others, other.Others...)
	for _, warning := range other.Warnings {
		if !slices.Contains(l.Warnings, warning) {
			l.Warnings = append(l.Warnings, warning)
		}
	}
	if other.Held != nil {
		l.Held = other.Held
		l.HeldBack = other.HeldBack
	}
	if other.Stakes != nil {
		l.Stakes = other.Stakes
	}
	if l.Unreachable == nil {
		l.Unreachable = map[string]string{}
	}
	for k, v := range other.Unreachable {
		l.Unreachable[k] = v
	}
}

// ErrNotBegun is the result of a step that changed nothing because another step failed.
var ErrNotBegun = errors.New("an earlier step failed")

// Known finds what exists by step ID while a run carries out a plan.
type Known interface {
	Get(stepID string) (Observed, bool)
}

// Without is what is left when some nodes are gone. Their addresses stay.
func (l Live) Without(g *blueprint.Graph, nodes []string) Live {
	l.Steps = maps.Clone(l.Steps)
	l.Unreachable = maps.Clone(l.Unreachable)
	for _, step := range g.Steps {
		if slices.Contains(nodes, step.Node) && step.Kind != blueprint.KindAddress && step.Kind != blueprint.KindPublicIP {
			delete(l.Steps, step.ID)
			delete(l.Unreachable, step.ID)
		}
	}
	return l
}
