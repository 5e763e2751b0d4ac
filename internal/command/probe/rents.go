package probe

import (
	"fmt"
	"strings"

	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
)

// noun names a kind of resource in the singular and the plural.
type noun struct{ one, many string }

// rentsText counts the resources on a bill, as in "1 PLAY2-NANO Instance and 2 volumes".
func rentsText(lines []price.Line) string {
	var order []noun
	count := map[noun]int{}
	counted := map[string]bool{} // a step can have several lines
	for _, line := range lines {
		n, isRented := nounOf(line)
		if !isRented || counted[line.Step] {
			continue
		}

		counted[line.Step] = true
		if count[n] == 0 {
			order = append(order, n)
		}
		count[n]++
	}

	var parts []string
	for _, n := range order {
		name := n.many
		if count[n] == 1 {
			name = n.one
		}
		parts = append(parts, fmt.Sprintf("%d %s", count[n], name))
	}

	last := len(parts) - 1
	if last < 1 {
		return strings.Join(parts, "")
	}
	return strings.Join(parts[:last], ", ") + " and " + parts[last]
}

// nounOf names the resource of a line. It leaves out images and snapshots, which are a few GB for an hour.
func nounOf(line price.Line) (n noun, isRented bool) {
	name := strings.ReplaceAll(string(line.Kind), "-", " ")
	switch line.Kind {
	case blueprint.KindImageObject, blueprint.KindSnapshot:
		return noun{}, false
	case blueprint.KindPublicIP, blueprint.KindGatewayIP, blueprint.KindEdgeIP:
		return noun{"public IP address", "public IP addresses"}, true
	case blueprint.KindServer:
		name = line.What + " Instance"
	case blueprint.KindPostgres:
		name = line.What + " database server"
	case blueprint.KindMetalServer:
		serverType, _, _ := strings.Cut(line.What, " ")
		name = serverType + " Elastic Metal server"
	}
	return noun{name, name + "s"}, true
}
