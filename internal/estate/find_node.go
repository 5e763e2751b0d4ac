package estate

import (
	"strings"

	"bastide/internal/outcome"
)

// FindNode returns the node that a user named, or a refusal that lists the nodes.
func FindNode(nodes []Node, name string) (Node, error) {
	var names []string
	for _, n := range nodes {
		if n.Name == name {
			return n, nil
		}
		names = append(names, n.Name)
	}
	return Node{},
		outcome.Refuse("there is no node "+name, "the file has "+strings.Join(names, ", "), "choose one of them")
}
