//go:build cluster || soak

package addons

import (
	"fmt"
	"slices"

	"bastide/internal/estate"
)

// revokesBeforeTheAddOn takes one person after the other out of a tenant. The add-on can still change the binding.
func (c quotaCluster) revokesBeforeTheAddOn() {
	c.estate.People = []estate.Person{{Name: "tom", AgeKey: "one"}, {Name: "uma", AgeKey: "two"}}
	tom := c.estate.People[0].Group()
	uma := c.estate.People[1].Group()
	acme := &c.estate.Tenants.Namespaces[0]
	acme.People = []string{"tom", "uma"}
	c.upTenants()
	c.until(func() bool { return c.reads(tom, "acme") })

	acme.People = []string{"uma"}
	stale := must(FindStaleBindings(c.t.Context(), c.api, c.estate))(c.t)
	if err := stale.Revoke(c.t.Context(), c.api); err != nil || !slices.Equal(stale.People, []string{"tom"}) {
		c.t.Fatalf("it revokes the rights of %q: %v", stale.People, err)
	}
	c.until(func() bool { return !c.reads(tom, "acme") })
	acme.People = []string{"tom", "uma"} // as an old file has it
	_, p, _ := c.survey(c.t.Context())
	c.says(fmt.Sprint(p.Grants()), "[the rights of the tenant acme to tom]")
	if !c.reads(uma, "acme") || !c.reads("acme-team", "acme") {
		c.t.Error("those who stay have lost their rights too")
	}

	c.estate.People, acme.People = nil, nil
	c.upTenants()
	c.until(func() bool { return !c.reads(uma, "acme") })
}

// treatsGroupsLikePeople adds a group to a tenant and to a person, and takes it away from both.
func (c quotaCluster) treatsGroupsLikePeople() {
	ctx := c.t.Context()
	acme := &c.estate.Tenants.Namespaces[0]
	acme.Groups = []string{"acme-team", "guests"}
	c.estate.People = []estate.Person{{Name: "cleo", AgeKey: "one", Groups: []string{"dev", "guests"}}}
	_, p, _ := c.survey(ctx)
	c.says(fmt.Sprint(p.Grants()), "[the rights of the tenant acme to the group guests]")
	c.upTenants()
	c.until(func() bool { return c.reads("guests", "acme") })

	acme.Groups = []string{"acme-team"}
	c.estate.People[0].Groups = []string{"dev"}
	stale := must(FindStaleBindings(ctx, c.api, c.estate))(c.t)
	if err := stale.Revoke(ctx, c.api); err != nil || !slices.Equal(stale.People, []string{"cleo", "the group guests"}) {
		c.t.Fatalf("it revokes the rights of %q: %v", stale.People, err)
	}
	c.until(func() bool { return !c.reads("guests", "acme") })
	c.says(fmt.Sprint(c.find("/apis/rbac.authorization.k8s.io/v1/clusterroles/bastide:person:cleo").Object["rules"]), "[dev]", "!guests")
	c.estate.People = nil
	c.upTenants()
}
