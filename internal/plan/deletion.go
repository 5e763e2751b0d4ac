package plan

import (
	"maps"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
)

// Deletion says how up deletes a resource whose step has left the graph. Make never plans that, so the other
// commands, and maintain above all, neither delete such a resource nor wait for it to go.
type Deletion struct {
	Step      string         // that of the resource; its parts share its Deletion
	Serves    bool           // it is the address of a load balancer that bastide did not create
	Class     blueprint.Data // that the user has to name; empty if the resource can be had again
	Detail    []string
	Unprotect advice.Command // ends a protection at Scaleway; nil if there is none
}

// IsPart reports whether a leftover is deleted together with another one.
func (s Stray) IsPart() bool { return s.Deletion != nil && s.Deletion.Step != s.Step }

// Goes reports whether up deletes a leftover if the user names these classes of data.
func (s Stray) Goes(named ...blueprint.Data) bool {
	return s.Deletion != nil && (s.Deletion.Class == "" || slices.Contains(named, s.Deletion.Class))
}

// Command deletes a leftover that has a Deletion.
func (s Stray) Command() advice.Command {
	if class := s.Deletion.Class; class != "" {
		return advice.Up("--delete-data", class)
	}
	return advice.Up()
}

// WithDeletions adds the deletion of what has left the file. It comes after all other steps, so that nothing uses the
// resources any more, and so that a failed change deletes nothing. Data stays unless its class is named.
func (p Plan) WithDeletions(named ...blueprint.Data) Plan {
	edgeGoes := p.deletesStep(blueprint.ID(blueprint.KindAddOn, estate.EdgeName))
	var going, staying []Stray
	for _, s := range p.Strays {
		switch {
		case s.IsPart():
		case s.Goes(named...) && (!s.Deletion.Serves || edgeGoes):
			going = append(going, s)
		case s.Deletion != nil && s.Deletion.Class != "":
			s.Why = advice.Sayf("%s; `%s` deletes it", s.Why, s.Command()).Text
			staying = append(staying, s)
		default:
			staying = append(staying, s)
		}
	}
	slices.SortFunc(going, func(a, b Stray) int { return strings.Compare(a.Step, b.Step) }) // for a stable ID
	others := p.changed()
	p.Strays = staying
	p.Actions = slices.Clone(p.Actions)
	for _, s := range going {
		a := s.action()
		a.After = slices.Clone(others)
		for _, first := range going {
			if slices.Contains(s.Kind.Facts().After, first.Kind) {
				a.After = append(a.After, first.Step)
			}
		}
		p.Actions = append(p.Actions, a)
	}
	return p
}

func (s Stray) action() Action {
	a := Action{Step: blueprint.Step{ID: s.Step, Kind: s.Kind, Name: s.Name, Spec: s.Spec},
		Op: Delete, Disruption: None, Reason: "it is not in the file any more", Detail: Notes(s.Deletion.Detail...),
		Class: s.Deletion.Class}
	if s.Kind == blueprint.KindEdgeIP {
		a.Detail = Notes("Scaleway does not give a released address back")
		a.Losses = []Loss{{What: "the public address"}}
	}
	if s.Deletion.Unprotect != nil {
		a.Op = Refuse
		a.Reason = "it is not in the file any more, but it is protected"
		a.Remedy = advice.Sayf("if it may go, first run `%s`", s.Deletion.Unprotect)
	}
	return a
}

func (p Plan) deletesStep(id string) bool {
	return slices.ContainsFunc(p.Actions, func(a Action) bool { return a.Op == Delete && a.Step.ID == id })
}

// Deletes reports whether the plan deletes a leftover.
func (p Plan) Deletes(s Stray) bool { return s.Deletion != nil && p.deletesStep(s.Deletion.Step) }

// DeletedData are the classes of data that the plan deletes.
func (p Plan) DeletedData() (classes []blueprint.Data) {
	for _, a := range p.Having(Delete) {
		if class := a.Class; class != "" && !slices.Contains(classes, class) {
			classes = append(classes, class)
		}
	}
	if slices.ContainsFunc(p.Actions, Action.losesLocalData) {
		classes = append(classes, blueprint.DataLocal)
	}
	slices.Sort(classes)
	return classes
}

func (a Action) losesLocalData() bool {
	return a.Op != Refuse && a.Op != Unknown && slices.ContainsFunc(a.Losses, func(l Loss) bool { return l.Local })
}

// KeepingLocalData refuses the steps that delete data of the class local, except on some nodes. howToDelete ends the
// advice.
func (p Plan) KeepingLocalData(howToDelete advice.Advice, except ...string) Plan {
	p.Actions = slices.Clone(p.Actions)
	for i, a := range p.Actions {
		if a.losesLocalData() && !slices.Contains(except, a.Step.Node) {
			a.Op = Refuse
			a.Disruption = None
			a.Reason = a.Step.Node + " may have the only copy of data in local volumes, user volumes or a hostPath"
			a.Remedy = advice.Say("copy the data that you need, or keep the node as it is").And(howToDelete)
			p.Actions[i] = a
		}
	}
	return p
}

// ForBill is the reading for a bill, and for nothing else. The leftovers that go are billed like the parts of a
// removed node: now, and not after up.
func (l Live) ForBill(goes func(Stray) bool) *Live {
	l.Steps = maps.Clone(l.Steps)
	for _, s := range l.Strays {
		if goes(s) && !s.IsPart() {
			part := blueprint.RemovedPart{Kind: s.Kind, Name: s.Name, CloudID: s.CloudID, Spec: s.Spec}
			l.Steps[s.Step] = Observed{Step: s.Step, Spec: blueprint.RemovedNode{Parts: []blueprint.RemovedPart{part}}}
		}
	}
	l.Strays = slices.DeleteFunc(slices.Clone(l.Strays), goes)
	return &l
}
