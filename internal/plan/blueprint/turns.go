package blueprint

import "bastide/internal/estate"

// Turns says how a node takes turns with others when running nodes change.
type Turns struct {
	Role   estate.Role
	Pool   string
	AtOnce int  // workers of the pool that may reboot at the same time
	Canary bool // the pool is upgraded before all others
	Frozen bool // bastide leaves the node alone
}

func TurnsOf(n estate.Node) Turns {
	return Turns{Role: n.Role, Pool: n.Pool, AtOnce: n.MaxUnavailable, Canary: n.Canary, Frozen: n.Frozen}
}

// takeTurns notes it on the steps of each node.
func (g *Graph) takeTurns(e *estate.Estate) {
	turns := map[string]Turns{}
	for _, n := range e.Nodes() {
		turns[n.Name] = TurnsOf(n)
	}
	for i := range g.Steps {
		g.Steps[i].Turns = turns[g.Steps[i].Node]
	}
}
