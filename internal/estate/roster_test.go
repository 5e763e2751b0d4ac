package estate

import "testing"

func TestOnlyTheCopyWithARosterKnowsAnUnlistedType(t *testing.T) {
	const name = "FUTURE-A2C-8G"
	parsed := &Estate{Name: "shop", Scaleway: Scaleway{Zones: []string{"fr-par-1"}}}
	parsed.ControlPlane = ControlPlane{Count: 1, Type: name}
	surveyed := parsed.With(Roster{Unlisted: map[string]InstanceType{name: {Name: name, Cores: 2, Arch: ARM}}})
	if n := surveyed.Nodes()[0]; n.Arch() != ARM || n.InstanceType().Cores != 2 {
		t.Errorf("with the roster, the node has the type %+v", n.InstanceType())
	}
	if n := parsed.Nodes()[0]; n.Arch() != "" || parsed.TypeOf(name) != (InstanceType{}) {
		t.Errorf("the parsed file has learnt the type %+v", n.InstanceType())
	}
}
