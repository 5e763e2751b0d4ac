package profile

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestRuntimeClassesFindTheirNodes(t *testing.T) {
	gVisor, kata := []string{estate.GVisorExtension}, []string{estate.KataExtension}
	for _, c := range []struct {
		all, pool []string
		want      string
	}{
		{gVisor, nil, "gvisor map[]"},
		{append(gVisor, kata...), gVisor, "gvisor map[], kata map[bastide/kvm:yes]"},
		{nil, gVisor, "gvisor map[extensions.bastide/gvisor:true]"},
		{gVisor, kata, "gvisor map[], kata map[bastide/kvm:yes extensions.bastide/kata-containers:true]"},
		{nil, kata, "kata map[bastide/kvm:yes extensions.bastide/kata-containers:true]"},
	} {
		e := &estate.Estate{Scaleway: estate.Scaleway{Zones: []string{"fr-par-1"}}, Talos: estate.Talos{Extensions: c.all},
			Pools: []estate.Pool{{Name: "a", Extensions: c.pool}}}
		all, err := Objects(e, estate.SandboxName, Facts{})
		var got []string
		for _, o := range all {
			nodes, _, _ := unstructured.NestedStringMap(o.Object, "scheduling", "nodeSelector")
			got = append(got, fmt.Sprint(o.GetName(), " ", nodes))
		}
		if err != nil || strings.Join(got, ", ") != c.want {
			t.Errorf("%v and %v: got %q and %v, want %q", c.all, c.pool, got, err, c.want)
		}
	}
}

// The policy differs before the database exists, so the plan that creates it changes the add-on too.
func TestTenantsGetTheAddressOfTheDatabase(t *testing.T) {
	e := &estate.Estate{Name: "a", Tenants: &estate.Tenants{Allow: []estate.Allow{{To: estate.ToDatabase}}}}
	exists := plan.Live{
		Steps: map[string]plan.Observed{"postgres/a-postgres": {Spec: blueprint.Postgres{Address: netip.MustParseAddrPort("172.16.0.5:5432")}}},
	}
	for want, known := range map[string]plan.Live{"172.16.0.5/32": exists, Nobody.String() + "/32": {}} {
		all, err := Objects(e, estate.TenantsName, Facts{Database: DatabaseAddress(e, known)})
		if err != nil {
			t.Fatal(err)
		}
		if allowed, _, _ := unstructured.NestedSlice(all[len(all)-1].Object, "spec", "egress"); !strings.Contains(fmt.Sprint(allowed), want) {
			t.Errorf("%v lacks %s", allowed, want)
		}
	}
}
