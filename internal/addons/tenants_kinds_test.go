//go:build cluster || soak

package addons

import (
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"bastide/internal/addons/object"
	"bastide/internal/addons/tenants"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/sim/program"
)

const (
	externalSecrets     = "externalsecrets.external-secrets.io"
	acmeExternalSecrets = "/apis/external-secrets.io/v1/namespaces/acme/externalsecrets"
	acmeApp             = "system:serviceaccount:acme:app" // keepsMembersInside has bound it to the role edit
)

var customKindsPolicy = object.NewRef("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy", "",
	tenant.CustomKindsPolicy)

func (c quotaCluster) limitOfAcme(kind string) string {
	return object.Text(c.find(acmeCore+"resourcequotas/"+tenant.OwnName), "spec", "hard", "count/"+kind)
}

func externalSecret(name string) string {
	return "{apiVersion: external-secrets.io/v1, kind: ExternalSecret, metadata: {name: " + name + "}}"
}

// rolesOfCharts extend Kubernetes's roles in the way of External Secrets, Flux and cert-manager, and of a careless chart.
var rolesOfCharts = []struct{ into, rule string }{
	{"view", "apiGroups: [external-secrets.io], resources: [externalsecrets, secretstores], verbs: [get, list]"},
	{"edit", "apiGroups: [external-secrets.io], resources: [externalsecrets, pushsecrets], verbs: [create, patch]"},
	{"view", "apiGroups: [helm.toolkit.fluxcd.io], resources: ['*'], verbs: [get, list]"},
	{"admin", "apiGroups: [kustomize.toolkit.fluxcd.io], resources: ['*'], verbs: ['*']"},
	{"edit", "apiGroups: [cert-manager.io], resources: [certificates, issuers], verbs: [create, delete]"},
	{"view", "apiGroups: [''], resources: [secrets, nodes/proxy], verbs: [get, list]"},
}

// rightsOf are the sorted lines of kubectl auth can-i --list in the namespace acme.
func (c quotaCluster) rightsOf(p estate.Person) string {
	said, done := c.kubectlAs(p, "auth", "can-i", "--list", "--namespace=acme")
	if !done {
		c.t.Fatal(said)
	}
	var lines []string
	for line := range strings.Lines(strings.NewReplacer("[", "", "]", "").Replace(said)) {
		lines = append(lines, strings.Join(slices.Sorted(strings.FieldsSeq(line)), " ")) // the order of verbs varies
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func (c quotaCluster) ignoresRolesOfCharts() {
	c.estate.People = []estate.Person{{Name: "ada", AgeKey: "1", Role: estate.PersonReader},
		{Name: "ben", AgeKey: "2", Role: estate.PersonOperator}, {Name: "tom", AgeKey: "3"}}
	c.estate.Tenants.Namespaces[0].People = []string{"tom"}
	c.upTenants()
	c.define("external-secrets.io", "ExternalSecret", "externalsecrets", "Namespaced", "v1")
	c.settle()
	before := map[string]string{}
	for _, p := range c.estate.People {
		before[p.Name] = c.rightsOf(p)
		c.says(before[p.Name], "configmaps")
	}
	for i, r := range rolesOfCharts {
		c.create("/apis/rbac.authorization.k8s.io/v1/clusterroles", fmt.Sprintf(
			"{metadata: {name: chart-%d, labels: {rbac.authorization.k8s.io/aggregate-to-%s: 'true'}}, rules: [{%s}]}", i, r.into, r.rule))
	}
	c.until(func() bool {
		return strings.Contains(fmt.Sprint(c.find("/apis/rbac.authorization.k8s.io/v1/clusterroles/admin")), "nodes/proxy")
	})
	for _, p := range c.estate.People {
		if after := c.rightsOf(p); after != before[p.Name] {
			c.t.Errorf("%s had\n%s\nand now has\n%s", p.Name, before[p.Name], after)
		}
		if p.Role != "" && c.reads(p.Group(), "acme") {
			c.t.Errorf("%s reads Secrets", p.Name)
		}
	}
	c.refuses(http.MethodPost, acmeExternalSecrets, externalSecret("x"), "cannot create")
	answer, _ := c.send(acmeApp, http.MethodPost, acmeExternalSecrets, externalSecret("x"))
	c.says(answer, "does not have the kind "+externalSecrets)
	c.as("acme-team").create(acmeBindings+dry,
		"{metadata: {name: x}, roleRef: {kind: ClusterRole, name: 'bastide:tenant:acme'}, subjects: [{kind: ServiceAccount, name: app}]}")

	c.edit("admin", "/apis/rbac.authorization.k8s.io/v1/clusterroles/chart-0", `{"metadata":{"labels":{"bastide/aggregate-to-reader":"true"}}}`)
	c.until(func() bool {
		_, admitted := c.as(c.estate.People[0].Group()).send("", http.MethodGet, acmeExternalSecrets, "")
		return admitted
	})
	c.says(c.plan(), "!bastide:reader")
	c.estate.People, c.estate.Tenants.Namespaces[0].People = nil, nil
}

func (c quotaCluster) planWarnings() string {
	_, _, live := c.survey(c.t.Context())
	return strings.Join(live.Warnings, "\n")
}

// bindsRolesThatAddOnsExtend has the rights that the charts of metrics-server and cert-manager add to Kubernetes's roles.
func (c quotaCluster) bindsRolesThatAddOnsExtend() {
	const all = "verbs: [get, list, watch, create, update, patch, delete, deletecollection]"
	c.define("cert-manager.io", "Issuer", "issuers", "Namespaced", "v1")
	c.create("/apis/rbac.authorization.k8s.io/v1/clusterroles",
		`{metadata: {name: add-ons, labels: {rbac.authorization.k8s.io/aggregate-to-view: 'true'}}, rules: [
		{apiGroups: [metrics.k8s.io], resources: [pods, nodes], verbs: [get, list, watch]},
		{apiGroups: [cert-manager.io], resources: [certificates, certificaterequests, issuers], `+all+`},
		{apiGroups: [cert-manager.io], resources: [certificates/status], verbs: [update]},
		{apiGroups: [acme.cert-manager.io], resources: [challenges, orders], `+all+`}]}`)
	const issuers = "/apis/cert-manager.io/v1/namespaces/acme/issuers"
	c.until(func() bool {
		_, served := c.send("", http.MethodGet, issuers, "")
		return served && strings.Contains(fmt.Sprint(c.find("/apis/rbac.authorization.k8s.io/v1/clusterroles/admin")), "challenges")
	})
	for _, role := range []string{"view", "edit", "admin"} {
		c.as("acme-team").create(acmeBindings+dry,
			"{metadata: {name: x}, roleRef: {kind: ClusterRole, name: "+role+"}, subjects: [{kind: ServiceAccount, name: app}]}")
	}
	c.refuses(http.MethodGet, "/apis/metrics.k8s.io/v1beta1/nodes", "", "is forbidden")
	c.refuses(http.MethodPost, issuers, "{apiVersion: cert-manager.io/v1, kind: Issuer, metadata: {name: x}}", "cert-manager would call")
}

// leaveBehind adds an object to an add-on, as an earlier version did.
func (c quotaCluster) leaveBehind(addOn, text string) {
	ctx := c.t.Context()
	old := must(kube.Decode([]byte(text)))(c.t)[0]
	must(c.api.Apply(ctx, marked(old, nil), kube.Applying{}))(c.t)
	known := must(readInventories(ctx, c.api))(c.t)
	has := known[addOn]
	has.objects = append(has.objects, object.RefOf(old))
	succeed(c.t, known.write(ctx, c.api, addOn, has))
}

func (c quotaCluster) notesLossOfView() {
	c.leaveBehind(estate.PeopleName, `{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding,
  metadata: {name: "bastide:person:ada:view"}, roleRef: {kind: ClusterRole, name: view}}`)
	c.estate.People = []estate.Person{{Name: "ada", AgeKey: "1", Role: estate.PersonReader}}
	c.says(c.plan(), "ada:view: is deleted", "bastide/aggregate-to-reader=true")
	c.estate.People = nil
	c.says(c.plan(), "!aggregate-to-reader")
}

// replacesAdminBinding begins with what earlier versions left: a binding to admin, and no policy for custom kinds. The
// file counts a custom kind, and has no room for RoleBindings.
func (c quotaCluster) replacesAdminBinding() {
	ctx := c.t.Context()
	c.leaveBehind(estate.TenantsName, `{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding,
  metadata: {name: bastide-tenant, namespace: acme}, roleRef: {kind: ClusterRole, name: admin},
  subjects: [{kind: Group, name: acme-team}, {kind: Group, name: "bastide:person:leaver:1"}]}`)
	c.estate.Tenants.Namespaces[0].Quota = &estate.Quota{Objects: map[string]int{"rolebindings": 0, externalSecrets: 3}}
	succeed(c.t, c.api.Delete(ctx, acmeBindings+"/"+tenant.MembersName))
	succeed(c.t, c.api.Remove(ctx, customKindsPolicy.Object()))
	c.settle()
	c.as("acme-team").create(acmeExternalSecrets, externalSecret("old"))

	c.says(fmt.Sprint(must(FindStaleBindings(ctx, c.api, c.estate))(c.t).People), "leaver")
	c.says(c.planWarnings(), "the tenant acme has", "`kinds: {"+externalSecrets+": 3}`", "charts extend: app to edit;",
		"!rival", "!httproutes", "!could not")
	c.changes = nil
	c.upTenants()
	c.did(c.changes, "^(create|delete) rolebindings/", "create rolebindings/bastide-members", "delete rolebindings/bastide-tenant")
	if limit := c.limitOfAcme("rolebindings.rbac.authorization.k8s.io"); limit != "0" {
		c.t.Errorf("the limit for RoleBindings is %q", limit)
	}
	c.settle()
	c.refuses(http.MethodPatch, acmeExternalSecrets+"/old", "{}", "cannot patch")
	if c.find(acmeExternalSecrets+"/old") == nil {
		c.t.Error("the tenant's object is gone")
	}

	// An operator in the namespace can finish a deletion, and do no more.
	const held, release = acmeExternalSecrets + "/held", "{metadata: {finalizers: null}}"
	c.create(acmeExternalSecrets, externalSecret("held, finalizers: [example.org/cleanup]"))
	c.admit("", http.MethodPatch, held, "{spec: {a: b}}")
	answer, _ := c.send(acmeApp, http.MethodPatch, held, release)
	c.says(answer, "add it to quota.kinds")
	c.admit("", http.MethodDelete, held, "{}")
	for _, change := range []string{"{spec: {a: c}}", "{spec: null}", "{data: more}"} {
		answer, _ = c.send(acmeApp, http.MethodPatch, held, change)
		c.says(answer, "add it to quota.kinds")
	}
	c.admit(acmeApp, http.MethodPatch, held, release)
	c.estate.Tenants.Namespaces[0].Quota = nil
	c.upTenants()
}

// keepsKindWithItsLimit adds a kind and removes it, and looks at the cluster after each change that up makes.
func (c quotaCluster) keepsKindWithItsLimit() {
	c.after = func(change string) {
		right := fmt.Sprint(c.find("/apis/rbac.authorization.k8s.io/v1/clusterroles/bastide:tenant:acme"),
			must(c.api.Find(c.t.Context(), customKindsPolicy.Object()))(c.t))
		limit := c.limitOfAcme(externalSecrets)
		if strings.Contains(right, "externalsecrets") && limit == "" {
			c.t.Errorf("after %s, the tenant has the kind without its limit", change)
		}
	}
	defer func() { c.after = func(string) {} }()
	acme := &c.estate.Tenants.Namespaces[0]
	acme.Quota = &estate.Quota{Kinds: map[string]int{externalSecrets: 1, "ciliumnetworkpolicies.cilium.io": 1}}
	c.says(c.planWarnings(), "!in use", "!charts extend", "cannot add ciliumnetworkpolicies")
	c.upTenants()
	c.settle()
	team := c.as("acme-team")
	team.admit("", http.MethodPatch, acmeExternalSecrets+"/old", "{spec: {a: b}}")
	team.send("", http.MethodPost, acmeExternalSecrets, externalSecret("second")) // the old one may not be counted yet
	c.refuses(http.MethodPost, acmeExternalSecrets, externalSecret("third"), "exceeded quota")
	c.refuses(http.MethodDelete, "/apis/cilium.io/v2/namespaces/acme/ciliumnetworkpolicies", "{}", "is forbidden")
	answer, _ := c.as("rival-team").send("", http.MethodPost, strings.Replace(acmeExternalSecrets, "acme", "rival", 1), externalSecret("x"))
	c.says(answer, "cannot create")

	acme.Quota = nil
	c.says(c.planWarnings(), externalSecrets+" in use", "`quota: {kinds: {"+externalSecrets+": 5}}`")
	c.upTenants()
	c.says(c.plan(), "!"+externalSecrets)
	c.refuses(http.MethodPost, acmeExternalSecrets, externalSecret("x"), "cannot create")
}

// offersLineForLostKinds follows the advice for a namespace that was labelled by hand, and that runs an operator.
func (c quotaCluster) offersLineForLostKinds() {
	const pushSecrets, group = "pushsecrets.external-secrets.io", "/apis/external-secrets.io/v1/namespaces/lab/"
	c.define("external-secrets.io", "PushSecret", "pushsecrets", "Namespaced", "v1")
	c.create("/api/v1/namespaces", "{metadata: {name: lab, labels: {bastide/tenant: x}}}")
	c.create("/apis/rbac.authorization.k8s.io/v1/namespaces/lab/rolebindings",
		"{metadata: {name: app}, roleRef: {kind: ClusterRole, name: edit}, subjects: [{kind: ServiceAccount, name: app}]}")
	c.until(func() bool {
		_, served := c.send("", http.MethodGet, group+"pushsecrets", "")
		return served
	})
	ownedBy := func(name, owner string) string {
		return "{apiVersion: external-secrets.io/v1, kind: PushSecret, metadata: {name: " + name +
			", ownerReferences: [{" + owner + ", name: x, uid: x, controller: true}]}}"
	}
	warning := func(namespace string) string {
		change := tenants.Change{Objects: []tenants.Compared{{Object: customKindsPolicy.Object(), Exists: true, Changes: true}}}
		return strings.Join(slices.DeleteFunc(change.Warnings(c.t.Context(), c.api, c.estate), func(warning string) bool {
			return !strings.HasPrefix(warning, "the tenant "+namespace+" ")
		}), "\n")
	}
	const custom = "apiVersion: external-secrets.io/v1, kind: ExternalSecret"
	c.create(group+"externalsecrets", externalSecret("x"))
	c.create(group+"pushsecrets", ownedBy("a", "apiVersion: v1, kind: Pod"))
	c.says(warning("lab"), "!"+pushSecrets)
	c.create(group+"pushsecrets", ownedBy("b", custom))
	c.create(group+"pushsecrets", ownedBy("c", custom))
	said := warning("lab")
	c.says(said, "{"+externalSecrets+": 5, "+pushSecrets+": 6}", "!\n", "annotate --overwrite namespace lab")

	var entry estate.Tenant
	succeed(c.t, yaml.UnmarshalStrict([]byte(strings.Split(said, "`")[1]), &entry))
	c.follow([]problem.Problem{{Advice: advice.Sayf("%s",
		advice.Kubectl("annotate", "--overwrite", "namespace", "lab", object.Managed+"=yes"))}})
	c.estate.Tenants.Namespaces = append(c.estate.Tenants.Namespaces, entry)
	c.upTenants()
	c.settle()
	c.admit("system:serviceaccount:lab:app", http.MethodPost, group+"pushsecrets", ownedBy("d", custom))

	entry.Quota.Kinds = map[string]int{pushSecrets: 9}
	c.says(warning("lab"), "`kinds: {"+externalSecrets+": 5, "+pushSecrets+": 9}`")
	entry.Quota = nil
	c.estate.Tenants.Namespaces[2] = entry
}

// letsHelmWork takes the chart that helm create writes through its life, as a member of a tenant.
func (c quotaCluster) letsHelmWork() {
	home := c.t.TempDir()
	member := c.serve(c.transportOf("acme-team"))
	for _, command := range []string{"create site", "install site ./site", "upgrade site ./site --set autoscaling.enabled=true,image.tag=2",
		"rollback site 1", "uninstall site"} {
		helm := exec.CommandContext(c.t.Context(), program.Need(c.t, "helm"), strings.Fields(command)...)
		helm.Dir = home
		helm.Env = []string{"HOME=" + home, "HELM_NAMESPACE=acme", "HELM_KUBEAPISERVER=" + member}
		if out, err := helm.CombinedOutput(); err != nil {
			c.t.Fatalf("helm %s: %v: %s", command, err, out)
		}
	}
}
