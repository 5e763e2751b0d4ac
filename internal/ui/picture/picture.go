// Package picture draws an estate: its plan, or what exists. All formats show the same model, with
// every step and every dependency. The same estate always gives the same bytes.
package picture

import (
	"fmt"
	"slices"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// State is an operation of a plan, or one of the states below.
type State string

// States of what exists or is in the file.
const (
	Wanted   State = "wanted"   // in the file; it may exist
	Live     State = "live"     // exists
	Changing State = "changing" // exists and is changing its state
	Broken   State = "broken"   // exists and can never match the file
	Stray    State = "stray"    // has the estate's tags and is not in the file
)

// Node is a step, or a resource that is not in the file.
type Node struct {
	ID         string          `json:"id"` // kind/name, unique in the picture
	Kind       blueprint.Kind  `json:"kind"`
	Name       string          `json:"name"`
	Group      string          `json:"group"` // such as "node staging-cp-1" or "network"
	State      State           `json:"state"`
	Disruption plan.Disruption `json:"disruption,omitempty"` // empty for none
	Note       string          `json:"note,omitempty"`       // the reason, or the provider's status
	CloudID    string          `json:"cloudID,omitempty"`
	Depth      int             `json:"depth"` // the length of the longest chain of steps before it
}

// Edge says that To needs From.
type Edge struct {
	From string `json:"from"`
	To   string `json:"to"`
}

type Picture struct {
	Estate string `json:"estate"`
	Of     string `json:"of"` // file, plan or live
	Nodes  []Node `json:"nodes"`
	Edges  []Edge `json:"edges"`

	at map[string]int
}

// File draws the file alone.
func File(g *blueprint.Graph) *Picture {
	p := begin(g.Estate, "file")
	for _, s := range g.Steps {
		p.add(node(s, Wanted), s.Needs)
	}
	return p
}

// Plan draws a plan, with what is not in the file.
func Plan(made plan.Plan) *Picture {
	p := begin(made.Estate, "plan")
	for _, a := range made.Actions {
		n := node(a.Step, State(a.Shown()))
		n.Note = a.Reason
		if a.Disruption != plan.None {
			n.Disruption = a.Disruption
		}
		p.add(n, a.Step.Needs)
	}
	p.strays(made.Strays)
	return p
}

// Reality draws what exists and what could not be read, with what is not in the file.
func Reality(g *blueprint.Graph, live plan.Live) *Picture {
	p := begin(g.Estate, "live")
	for _, s := range g.Steps {
		o, there := live.Steps[s.ID]
		why, unread := live.Unreachable[s.ID]
		switch {
		case there:
			n := node(s, Live)
			n.Note, n.CloudID = o.Status, o.CloudID
			switch {
			case o.Broken != "":
				n.State, n.Note = Broken, o.Broken
			case !o.Settled:
				n.State = Changing
			}
			p.add(n, s.Needs)
		case unread:
			n := node(s, State(plan.Unknown))
			n.Note = "it could not be read: " + why
			p.add(n, s.Needs)
		}
	}
	p.strays(live.Strays)
	return p
}

func begin(estate, of string) *Picture {
	return &Picture{Estate: estate, Of: of, Nodes: []Node{}, Edges: []Edge{}, at: map[string]int{}}
}

func node(s blueprint.Step, state State) Node {
	return Node{ID: s.ID, Kind: s.Kind, Name: s.Name, Group: s.Group(), State: state}
}

// add adds a node after everything that it needs. It skips edges to nodes that are not in the
// picture.
func (p *Picture) add(n Node, needs []string) {
	p.at[n.ID] = len(p.Nodes)
	drawn := map[string]bool{}
	for _, need := range needs {
		i, there := p.at[need]
		if !there || need == n.ID || drawn[need] {
			continue
		}
		drawn[need] = true
		n.Depth = max(n.Depth, p.Nodes[i].Depth+1)
		p.Edges = append(p.Edges, Edge{From: need, To: n.ID})
	}
	p.Nodes = append(p.Nodes, n)
}

// strays adds resources that are not in the file. Several may have the same name.
func (p *Picture) strays(all []plan.Stray) {
	for _, s := range all {
		n := Node{ID: fmt.Sprintf("%s/%s", s.Kind, s.Name), Kind: s.Kind, Name: s.Name, Group: groupStrays, State: Stray,
			Note: s.Why, CloudID: s.CloudID}
		for i := 1; ; i++ {
			if _, taken := p.at[n.ID]; !taken {
				break
			}
			n.ID = fmt.Sprintf("%s/%s %s", s.Kind, s.Name, s.CloudID)
			if i > 1 {
				n.ID += fmt.Sprintf(" (%d)", i)
			}
		}
		p.add(n, nil)
	}
}

// groupStrays comes last.
const groupStrays = "not in the file"

// Group is a part of the picture that is drawn together.
type Group struct {
	Name  string
	Nodes []Node
}

// Groups returns the nodes by group, in the order of drawing.
func (p *Picture) Groups() []Group {
	var out []Group
	place := map[string]int{}
	for _, n := range p.Nodes {
		i, there := place[n.Group]
		if !there {
			i = len(out)
			place[n.Group] = i
			out = append(out, Group{Name: n.Group})
		}
		out[i].Nodes = append(out[i].Nodes, n)
	}
	slices.SortStableFunc(out, func(a, b Group) int { return blueprint.GroupPlace(a.Name) - blueprint.GroupPlace(b.Name) })
	return out
}

// mark is the same sign as in a printed plan.
func (s State) mark() string {
	switch s {
	case Changing:
		return plan.Wait.Mark()
	case Broken:
		return plan.Refuse.Mark()
	case Stray:
		return "*"
	case Done, Healthy:
		return "✓"
	case Failed, Unhealthy:
		return "✗"
	case "", plan.NotCompared:
		return ""
	}
	return plan.Op(s).Mark()
}

// word is the state with its sign and its disruption.
func (n Node) word() string {
	text := n.State.mark() + " " + string(n.State)
	if n.Disruption != "" {
		text += ", " + string(n.Disruption)
	}
	return text
}

// shade returns the colours of a state, for fill and border. They only repeat what the text says.
func (s State) shade() (fill, border string) {
	switch s {
	case State(plan.Create):
		return "#e3f4e5", "#2e7d32"
	case State(plan.Update), State(plan.Wait), Changing:
		return "#fff3d6", "#b26a00"
	case State(plan.Refuse), State(plan.Unknown), State(plan.Delete), Broken:
		return "#fde4e1", "#c62828"
	case Stray:
		return "#efe3f7", "#6a1b9a"
	}
	return "#f2f4f7", "#667085"
}

// states returns the states in the picture and counts their nodes.
func (p *Picture) states() (order []State, count map[State]int) {
	count = map[State]int{}
	for _, n := range p.Nodes {
		if count[n.State] == 0 {
			order = append(order, n.State)
		}
		count[n.State]++
	}
	return order, count
}
