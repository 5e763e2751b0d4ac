//go:build cluster || soak

package addons

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

func (c quotaCluster) keepsRoutesOnOwnHosts() {
	route := func(metadata, spec string) string {
		return "{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {" + metadata + "}, spec: {" + spec + "}}"
	}
	const edge = "parentRefs: [{name: edge, namespace: bastide-edge}]"
	team := c.as("acme-team")
	team.create(acmeRoutes, route("name: own", edge+", hostnames: [acme.example.org]"))
	team.create(acmeRoutes, route("name: all", edge))
	for spec, words := range map[string]string{
		edge + ", hostnames: [www.example.org]":                                         "only the hosts that edge.hosts gives",
		edge + ", hostnames: ['*.example.org']":                                         "only the hosts that edge.hosts gives",
		"parentRefs: [{name: edge, namespace: bastide-edge, sectionName: http}]":        "remove sectionName",
		"parentRefs: [{name: other, namespace: plain}]":                                 "write " + edge,
		"parentRefs: [{group: '', kind: Service, name: edge, namespace: bastide-edge}]": "write " + edge,
	} {
		c.refuses(http.MethodPost, acmeRoutes, route("name: x", spec), tenant.RoutesPolicy, words)
	}
	matching := func(match string) string { return route("name: x", edge+", rules: [{}, {matches: [{}, "+match+"]}]") }
	for _, match := range []string{"{path: %s}", "{headers: [%s]}", "{queryParams: [%s]}"} {
		expression := matching(fmt.Sprintf(match, "{type: RegularExpression, value: '/a{1000}'}"))
		c.refuses(http.MethodPost, acmeRoutes, expression, tenant.RoutesPolicy, "type: Exact")
		team.create(acmeRoutes+dry, matching(fmt.Sprintf(match, "{type: Exact, value: /a}")))
	}
	c.refuses(http.MethodPatch, acmeRoutes+"/own", "{spec: {hostnames: [www.example.org]}}", tenant.RoutesPolicy)
	answer, _ := c.as("rival-team").send("", http.MethodPost, strings.Replace(acmeRoutes, "acme", "rival", 1), route("name: x", edge))
	c.says(answer, "this tenant has no host")

	ofFile := must(kube.Decode([]byte(route("name: file, namespace: acme", edge))))(c.t)
	must(c.api.Apply(c.t.Context(), marked(ofFile[0], nil), kube.Applying{}))(c.t)
	c.refuses(http.MethodPatch, acmeRoutes+"/file", "{metadata: {annotations: null}}", fromFile)
	c.refuses(http.MethodDelete, acmeRoutes+"/file", "{}", fromFile)
	team.admit("", http.MethodDelete, acmeRoutes+"/own", "{}")
	c.refuses(http.MethodDelete, acmeRoutes, "{}", fromFile)
}

func (c quotaCluster) keepsMembersInside() {
	binding := func(name, subject string) string {
		return "{metadata: {name: " + name + "}, roleRef: {kind: ClusterRole, name: edit}, subjects: [" + subject + "]}"
	}
	const own = "{kind: ServiceAccount, name: app}"
	c.as("acme-team").create(acmeBindings, binding("app", own))
	for _, subject := range []string{
		"{kind: User, name: dev}", "{kind: Group, name: acme-team}", "{kind: ServiceAccount, name: app, namespace: rival}",
	} {
		c.refuses(http.MethodPost, acmeBindings, binding("x", subject), tenant.BindingsPolicy)
		c.refuses(http.MethodPatch, acmeBindings+"/app", "{subjects: ["+subject+"]}", tenant.BindingsPolicy)
	}
	c.refuses(http.MethodPost, acmeBindings+dry, binding(tenant.MembersName, own), "denied request")
	c.refuses(http.MethodDelete, acmeBindings+"/"+tenant.MembersName, "{}", fromFile)
	for _, uri := range []string{"/api/v1/namespaces/rival/secrets", "/api/v1/namespaces/kube-system/configmaps", "/api/v1/nodes",
		"/api/v1/namespaces"} {
		c.refuses(http.MethodGet, uri, "", "is forbidden")
	}
	c.refuses(http.MethodPatch, "/api/v1/namespaces/acme", "{metadata: {labels: {a: b}}}", "is forbidden")

	c.create(acmeBindings, "{metadata: {name: wide}, roleRef: {kind: ClusterRole, name: cluster-admin}, subjects: [{kind: Group, name: acme-team}]}")
	c.until(func() bool {
		_, admitted := c.as("acme-team").send("", http.MethodPatch, "/api/v1/namespaces/acme"+dry, "{}")
		return admitted
	})
	const quota = acmeCore + "resourcequotas/" + tenant.OwnName
	c.refuses(http.MethodPatch, quota, "{spec: {hard: {pods: '99'}}}", fromFile)
	c.refuses(http.MethodPatch, quota+"/status", "{status: {used: {pods: '0'}}}", fromFile)
	c.refuses(http.MethodDelete, quota, "{}", fromFile)
	c.refuses(http.MethodDelete, acmeCore+"limitranges", "{}", fromFile)
	c.admit("", http.MethodDelete, acmeBindings+"/wide", "{}")
}

func (c quotaCluster) protectsLogins() {
	const secrets = acmeCore + "secrets"
	const login = secrets + "/postgres-acme"
	team := c.as("acme-team")

	c.estate.Services.Postgres = &estate.Postgres{Databases: []string{"acme"},
		Users: []estate.DatabaseUser{{Name: "acme", Namespaces: []string{"acme"}}}}
	objects := must(tenant.Objects(c.estate, netip.AddrPort{}))(c.t)
	c.estate.Services.Postgres = nil
	for _, o := range objects {
		if strings.HasSuffix(o.GetName(), "-logins") {
			must(c.api.Apply(c.t.Context(), o, kube.Applying{}))(c.t)
		}
	}
	c.until(func() bool {
		answer, _ := team.send("", http.MethodPost, secrets+dry, "{metadata: {name: postgres-acme}}")
		return strings.Contains(answer, fromFile)
	})

	c.create(secrets, "{metadata: {name: postgres-acme}}")
	c.refuses(http.MethodPatch, login, "{immutable: true}", fromFile)
	c.refuses(http.MethodDelete, login, "{}", fromFile)
	c.refuses(http.MethodDelete, secrets+"?fieldSelector=metadata.name=postgres-acme", "{}", fromFile)
	c.admit("", http.MethodDelete, login, "{}")
	team.create(secrets+dry, "{metadata: {generateName: postgres-}}")
}

func (c quotaCluster) endsWhatLeavesTheFile() {
	tenants := c.estate.Tenants
	ada := estate.Person{Name: "ada", AgeKey: "age1ada"}
	c.estate.People = []estate.Person{ada}
	tenants.Namespaces[0].People = []string{ada.Name}
	c.upTenants()
	c.until(func() bool { return c.reads(ada.Group(), "acme") })
	if _, admitted := c.as(ada.Group()).send("", http.MethodGet, "/api/v1/namespaces/rival/pods", ""); admitted {
		c.t.Error("a tenant's person sees the pods of another tenant")
	}
	c.estate.People = nil
	tenants.Namespaces[0].People = nil
	c.upTenants()
	c.until(func() bool { return !c.reads(ada.Group(), "acme") })

	tenants.Namespaces = tenants.Namespaces[1:]
	c.says(c.upTenants(), "ResourceQuota acme/bastide-tenant: stays, because the tenant's namespace stays",
		"RoleBinding acme/bastide-members: is deleted")
	c.until(func() bool { return !c.reads("acme-team", "acme") })
	answer, _ := c.send("", http.MethodPost, acmeCore+"persistentvolumeclaims", claimOf("name: x", "1G", "storageClassName: scw-bssd-retain"))
	c.says(answer, tenant.StoragePolicy)

	tenants.Quota = nil
	c.says(c.upTenants(), "ResourceQuota rival/bastide-tenant: is deleted", "LimitRange rival/bastide-tenant: is deleted")
	c.until(func() bool {
		big := claimOf("name: x", "100G", "storageClassName: scw-bssd-retain")
		_, admitted := c.as("rival-team").send("", http.MethodPost, "/api/v1/namespaces/rival/persistentvolumeclaims", big)
		return admitted
	})
}
