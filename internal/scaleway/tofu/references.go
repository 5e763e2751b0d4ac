package tofu

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"

	"bastide/internal/plan/blueprint"
)

// register gives a resource its label, so that others can refer to it.
func (x *exporter) register(r Resource) {
	name := strings.TrimPrefix(stepName(r.Step), x.estate.Name+"-")
	switch {
	case r.Kind == blueprint.KindPostgresSecret:
		name += "_password"
	case name == x.estate.Name:
		name = "main"
	}
	x.labels[r.Step] = x.label(x.kinds[r.Kind].resource, name)
	if a := blueprint.AddressIn(r.Spec); a.IsValid() {
		x.holders[a] = r.Step
	}
}

func stepName(step string) string {
	_, name, _ := strings.Cut(step, "/")
	return name
}

var notInLabels = regexp.MustCompile(`[^a-z0-9]+`)

// label turns a name into an identifier that no other resource of a type has.
func (x *exporter) label(resource, name string) string {
	name = strings.Trim(notInLabels.ReplaceAllString(strings.ToLower(strings.ReplaceAll(name, "*", "any")), "_"), "_")
	if name == "" || name[0] <= '9' {
		name = "_" + name
	}
	label := name
	for n := 2; x.taken[resource+"."+label]; n++ {
		label = fmt.Sprintf("%s_%d", name, n)
	}
	x.taken[resource+"."+label] = true
	return label
}

// attribute refers to an attribute of a step that is exported.
func (x *exporter) attribute(step, name string) expr {
	return expr(x.kinds[x.steps[step].Kind].resource + "." + x.labels[step] + "." + name)
}

// id refers to the resource of a step. If that is not exported, it is the ID itself.
func (x *exporter) id(step string) expr {
	if x.labels[step] != "" {
		return x.attribute(step, "id")
	}
	if r, there := x.steps[step]; there {
		return expr(quote(x.place(r) + "/" + r.ID))
	}
	if id, foreign := strings.CutPrefix(step, "foreign:"); foreign {
		return expr(quote(id))
	}
	return "null"
}

// ids refers to those of some steps that have a resource.
func (x *exporter) ids(steps ...string) (out []expr) {
	for _, step := range steps {
		if id := x.id(step); id != "null" {
			out = append(out, id)
		}
	}
	return out
}

// address refers to the resource that has an address. If there is none, it is the address itself.
func (x *exporter) address(a netip.Addr) expr {
	switch step := x.holders[a]; x.steps[step].Kind {
	case "":
		return expr(literal(a))
	case blueprint.KindMetalServer:
		return x.attribute(step, "ipv4[0].address")
	case blueprint.KindEdgeIP:
		return x.attribute(step, "ip_address")
	default:
		return x.attribute(step, "address")
	}
}

func (x *exporter) addressRange(p netip.Prefix) expr {
	if p.IsSingleIP() && x.holders[p.Addr()] != "" {
		return expr(fmt.Sprintf(`"${%s}/%d"`, x.address(p.Addr()), p.Bits()))
	}
	return expr(literal(p))
}

// part returns the spec of the step that has a resource's name and another kind.
func part[S blueprint.Spec](x *exporter, r Resource) (s S, there bool) {
	s, there = x.steps[blueprint.ID(s.Kind(), stepName(r.Step))].Spec.(S)
	return s, there
}
