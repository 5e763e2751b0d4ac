package blueprint

import (
	"slices"
	"testing"

	"bastide/internal/estate"
)

// The policies name the database's address, and a user's add-on may bring a tenant's pods.
func TestTenantsComeBetweenTheDatabaseAndAddOns(t *testing.T) {
	e, err := estate.Load("../../estate/testdata/valid/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, allow := range [][]estate.Allow{nil, {{To: estate.ToDatabase}}} {
		e.Tenants = &estate.Tenants{Namespaces: []estate.Tenant{{Name: "acme", Allow: allow}}}
		g, err := Build(e, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		tenants, _ := g.Step("add-on/tenants")
		own, _ := g.Step("add-on/monitoring")
		if slices.Contains(tenants.Needs, "postgres/staging-postgres") != (allow != nil) || !slices.Contains(own.Needs, "add-on/tenants") {
			t.Errorf("with %v, tenants need %v, and the user's add-on %v", allow, tenants.Needs, own.Needs)
		}
	}
}
