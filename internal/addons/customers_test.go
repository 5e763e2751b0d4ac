//go:build cluster || soak

package addons

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	rbac "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
)

const provisioner = "system:serviceaccount:platform:api"

// platform is a cluster whose provisioner creates customers.
type platform struct{ quotaCluster }

func TestCustomers(t *testing.T) {
	t.Parallel()
	c := platform{startQuotaCluster(t, "namespace")}
	c.estate.Kubernetes.OIDC = &estate.OIDC{Prefix: "oidc:"}
	c.estate.Tenants.Provisioners = []string{"platform/api"}
	c.estate.Tenants.Allow = []estate.Allow{{Namespace: "mail"}}
	c.create("/api/v1/namespaces", "{metadata: {name: platform}}")
	c.upTenants()
	for _, step := range []struct {
		name string
		test func(platform)
	}{
		{"five objects", platform.createsCustomer},
		{"forbidden writes", platform.limitsProvisioner},
		{"a pod before its quota", platform.gatesWorkloads},
		{"a new quota", platform.changesAllQuotas},
		{"a name that is taken", platform.givesCustomerNothing},
		{"a restore", platform.confinesRestoredCustomer},
		{"Kubernetes without mutation", platform.checksPrintedValues},
		{"a gate that comes back", platform.reinstallsGate},
		{"a provisioner that leaves", platform.revokesProvisioner},
	} {
		t.Run(step.name, func(t *testing.T) {
			c.t = t
			c.killed = t.Context()
			step.test(c)
		})
	}
}

// objectsOf returns the five objects, for the group oidc:NAME.
func (c platform) objectsOf(name string) []*kube.Object {
	members := []rbac.Subject{
		{APIGroup: rbac.GroupName, Kind: rbac.GroupKind, Name: "oidc:" + name},
		{Kind: rbac.ServiceAccountKind, Namespace: "platform", Name: "api"},
	}
	return must(tenant.Customer(c.estate, name, members))(c.t)
}

// applyAs applies objects server-side, as kubectl and Argo CD do.
func (c platform) applyAs(user string, objects ...*kube.Object) {
	c.t.Helper()
	for _, o := range objects {
		uri := must(c.api.URI(c.t.Context(), o))(c.t) + "?fieldManager=platform"
		body := strings.NewReader(string(must(yaml.Marshal(o.Object))(c.t)))
		request := must(http.NewRequestWithContext(c.t.Context(), http.MethodPatch, c.address+uri, body))(c.t)
		request.Header.Set("Content-Type", "application/apply-patch+yaml")
		if user != "" {
			request.Header.Set("Impersonate-User", user)
		}
		answer := must(c.transport.RoundTrip(request))(c.t)
		text := must(io.ReadAll(answer.Body))(c.t)
		succeed(c.t, answer.Body.Close())
		if answer.StatusCode >= http.StatusMultipleChoices {
			c.t.Fatalf("%s was not applied: %s", object.RefOf(o), text)
		}
	}
}

func podsOf(namespace string) string { return "/api/v1/namespaces/" + namespace + "/pods" }

var smallPod = "{metadata: {name: x}, spec: " + podSpecOf("", "") + "}"

// awaitPods waits until a customer's members can start pods.
func (c platform) awaitPods(name string) {
	c.until(func() bool {
		_, admitted := c.as("oidc:"+name).send("", http.MethodPost, podsOf(name)+dry, smallPod)
		return admitted
	})
}

func (c platform) cpuOf(name string) string {
	var quota core.ResourceQuota
	succeed(c.t, c.api.Get(c.t.Context(), kube.ResourceQuotas.In(name).Named(tenant.OwnName), &quota))
	return new(quota.Spec.Hard[core.ResourceLimitsCPU]).String()
}

func (c platform) forbids(user, method, uri, body string, words ...string) {
	c.t.Helper()
	answer, admitted := c.send(user, method, uri, body)
	if admitted {
		c.t.Errorf("%s %s %s is admitted", method, uri, body)
		return
	}
	c.says(answer, append(words, "!resulted in error", "!failed expression")...)
}

// planned returns what up would do with the add-on tenants, and why it would refuse.
func (c platform) planned() (action plan.Action, refusal error) {
	l, p, _ := c.survey(c.t.Context())
	for _, a := range p.Actions {
		if a.Step.ID == blueprint.ID(blueprint.KindAddOn, estate.TenantsName) {
			action = a
		}
	}
	return action, l.Refusal
}

func (c platform) wantEmptyPlan() {
	c.t.Helper()
	if a, refusal := c.planned(); a.Op != plan.Keep || refusal != nil {
		c.t.Errorf("the plan has %s %v, and the refusal %v", a.Op, a.Detail.Texts(), refusal)
	}
}

func (c platform) createsCustomer() {
	for range 2 {
		c.applyAs(provisioner, c.objectsOf("globex")...)
	}
	c.awaitPods("globex")
	c.wantEmptyPlan()
	if stale := must(FindStaleBindings(c.t.Context(), c.api, c.estate))(c.t); len(stale.People) > 0 {
		c.t.Errorf("up would take the rights of %v", stale.People)
	}

	pod := c.as("oidc:globex").pod("globex", dry, smallPod)
	c.says(fmt.Sprint(pod.Spec.Containers[0].Resources.Limits.Cpu(), " ", *pod.Spec.RuntimeClassName), "250m gvisor")
	c.forbids(provisioner, http.MethodPost, podsOf("globex"),
		"{metadata: {name: x}, spec: "+podSpecOf("limits: {cpu: 3}", "")+"}", "maximum cpu")
	if !c.reads("oidc:globex", "globex") || c.reads("oidc:globex", "acme") {
		c.t.Error("the members do not read exactly their own Secrets")
	}

	c.admit(provisioner, http.MethodPatch, kube.ResourceQuotas.In("globex").Named(tenant.OwnName)+"?fieldManager="+tenant.CustomerManager,
		"{spec: {hard: {limits.cpu: '64'}}}")
	c.says(c.cpuOf("globex"), "2", "!64")
}

func (c platform) limitsProvisioner() {
	const (
		namespaces = "/api/v1/namespaces"
		notOurs    = "created with the label"
		reserved   = "keeps this name"
		onlyItself = "binds only itself"
	)
	labelled := func(name, more string) string {
		return "{metadata: {name: " + name + ", labels: {bastide/tenant: x}, " + more + "}}"
	}
	bindings := func(namespace string) string { return kube.RoleBindings.In(namespace).Path() }
	binding := func(role, subject string) string {
		return "{metadata: {name: x}, roleRef: {kind: ClusterRole, name: '" + role + "'}, subjects: [" + subject + "]}"
	}
	itself := binding(tenant.SharedRole, "{kind: ServiceAccount, namespace: platform, name: api}")
	quota := kube.ResourceQuotas.In("globex").Named(tenant.OwnName)
	c.create(namespaces, labelled("handed", "annotations: {bastide/managed: 'yes'}"))
	defer c.admit("", http.MethodDelete, namespaces+"/handed", "{}")

	for _, w := range []struct{ method, uri, body, words string }{
		{http.MethodPost, namespaces, "{metadata: {name: unlabelled}}", notOurs},
		{http.MethodPatch, namespaces + "/plain", labelled("plain", ""), notOurs},
		{http.MethodDelete, namespaces + "/plain", "{}", notOurs},
		{http.MethodPost, bindings("kube-system"), itself, notOurs},
		{http.MethodPost, bindings("plain"), itself, notOurs},
		{http.MethodPost, kube.NetworkPolicies.In("plain").Path(), "{metadata: {name: x}}", notOurs},
		{http.MethodPost, kube.ResourceQuotas.In("plain").Path(), "{metadata: {name: x}}", notOurs},
		{http.MethodPost, kube.LimitRanges.In("kube-system").Path(), "{metadata: {name: x}}", notOurs},
		{http.MethodPost, bindings("acme"), itself, reserved},
		{http.MethodPost, bindings("handed"), itself, "bastide manages"},
		{http.MethodDelete, namespaces + "/acme", "{}", reserved},
		{http.MethodPost, namespaces, labelled("mail", ""), reserved},
		{http.MethodPost, namespaces, labelled("bastide-verify-x", ""), reserved},
		{http.MethodPost, namespaces, labelled("cert-manager", ""), "another namespace"},
		{http.MethodPost, namespaces, labelled("x", "annotations: {bastide/managed: 'yes'}"), "only bastide sets"},
		{http.MethodPatch, quota, "{metadata: {annotations: {bastide/managed: 'yes'}}}", "only bastide sets"},
		{http.MethodPatch, namespaces + "/globex", "{metadata: {labels: {bastide/tenant: null}}}", "only an admin"},
		{http.MethodDelete, quota, "{}", "keeps its quota"},
		{http.MethodPost, bindings("globex"), binding(tenant.SharedRole, "{kind: User, name: eve}"), onlyItself},
		{http.MethodPost, bindings("globex"), binding(tenant.SharedRole, "{kind: Group, name: 'system:authenticated'}"), onlyItself},
		{http.MethodPost, bindings("globex"), binding(tenant.SharedRole, "{kind: ServiceAccount, namespace: acme, name: x}"), onlyItself},
		{http.MethodPost, bindings("globex"), binding("cluster-admin", "{kind: Group, name: 'oidc:x'}"), "not currently held"},
		{http.MethodPost, bindings("globex"), binding(tenant.ProvisionerRole, "{kind: ServiceAccount, name: default}"), "gives only"},
		{http.MethodPost, "/apis/rbac.authorization.k8s.io/v1/namespaces/globex/roles", "{metadata: {name: x}}", "gives only"},
		{http.MethodPatch, quota, "{metadata: {ownerReferences: [{apiVersion: v1, kind: Secret, name: x, uid: x}]}}", "its owner"},
		{http.MethodPost, kube.ClusterRoleBindings.Path(), itself, "cannot create"},
		{http.MethodGet, "/api/v1/secrets", "", "cannot list"},
		{http.MethodGet, namespaces + "/acme/secrets", "", "cannot list"},
		{http.MethodPost, podsOf("plain"), smallPod, "cannot create"},
	} {
		c.forbids(provisioner, w.method, w.uri, w.body, w.words)
	}
}

const noParameter = "no params found"

func (c platform) gatesWorkloads() {
	objects := c.objectsOf("early")
	namespace := objects[0]
	quota := objects[1]
	limits := objects[2]
	binding := objects[4]
	c.applyAs(provisioner, namespace, binding)
	c.until(func() bool { return c.reads("oidc:early", "early") })
	for uri, body := range map[string]string{
		podsOf("early"):                                smallPod,
		kube.Deployments.In("early").Path():            workloadOf(podSpecOf("", ""), ""),
		kube.PersistentVolumeClaims.In("early").Path(): claimOf("name: x", "1G", ""),
	} {
		c.forbids(provisioner, http.MethodPost, uri, body, noParameter)
	}
	c.applyAs(provisioner, limits)
	c.forbids("", http.MethodPost, podsOf("early"), smallPod, noParameter)
	c.wantEmptyPlan()

	c.applyAs(provisioner, quota)
	c.awaitPods("early")
	c.admit(provisioner, http.MethodDelete, "/api/v1/namespaces/early", "{}")
	c.until(func() bool { return c.find("/api/v1/namespaces/early") == nil })
}

func (c platform) changesAllQuotas() {
	c.applyAs(provisioner, c.objectsOf("initech")...)
	c.estate.Tenants.Quota.CPU = 4 * estate.Core
	c.says(c.upTenants(), "the file's quota and limits go to 2 unlisted tenants: globex, initech")
	c.applyAs(provisioner, c.objectsOf("globex")...)
	c.says(c.cpuOf("globex")+c.cpuOf("initech")+c.cpuOf("acme"), "444")
	c.wantEmptyPlan()
}

func (c platform) givesCustomerNothing() {
	c.estate.Tenants.Namespaces = append(c.estate.Tenants.Namespaces,
		estate.Tenant{Name: "initech", Groups: []string{"oidc:initech"}, Quota: &estate.Quota{CPU: 8 * estate.Core}})
	_, refusal := c.planned()
	c.says(fmt.Sprint(refusal), "tenants that bastide has not created: initech")

	// A run that misses that still stops, and has reserved the name by then.
	l, p, live := c.survey(c.t.Context())
	p = p.Only(func(a plan.Action) bool { return a.Step.Name == estate.TenantsName })
	err := run.New(p, live).Run(c.t.Context(), func(blueprint.Kind) run.Executor { return l }, func(run.Event) {})
	c.says(fmt.Sprint(err), "tenants that bastide has not created: initech")
	c.says(c.cpuOf("initech"), "4")
	c.forbids(provisioner, http.MethodDelete, "/api/v1/namespaces/initech", "{}", "keeps this name")

	c.edit("admin", "/api/v1/namespaces/initech", `{"metadata":{"annotations":{"bastide/managed":"yes"}}}`)
	c.upTenants()
	c.says(c.cpuOf("initech"), "8")
	c.awaitPods("initech")
	c.wantEmptyPlan()
}

// storedNamespace is one of a backup, which has been deleted since.
func storedNamespace(name string, labels map[string]string) *kube.Object {
	o := object.NewRef("v1", "Namespace", "", name).Object()
	o.SetUID("earlier")
	o.SetLabels(labels)
	return o
}

func (c platform) confinesRestoredCustomer() {
	ctx := c.t.Context()
	label := map[string]string{estate.TenantLabel: "x"}
	_, err := ConfinementOf(ctx, c.estate, c.api, storedNamespace("plain", label))
	c.says(fmt.Sprint(err), "would not be confined")
	_, err = ConfinementOf(ctx, c.estate, c.api, storedNamespace("globex", nil))
	c.says(fmt.Sprint(err), "a tenant now has the name globex")

	confinement := must(ConfinementOf(ctx, c.estate, c.api, storedNamespace("back", label)))(c.t)
	succeed(c.t, confinement.Check(ctx))
	c.applyAs("", c.objectsOf("back")[0])
	for range 2 {
		succeed(c.t, confinement.Enforce(ctx))
	}
	c.applyAs(provisioner, c.objectsOf("back")...)
	c.awaitPods("back")
	c.wantEmptyPlan()
}

func (c platform) checksPrintedValues() {
	version := c.estate.Kubernetes.Version
	c.estate.Kubernetes.Version = "1.35.0"
	c.upTenants()
	c.settle()
	c.applyAs(provisioner, c.objectsOf("older")...)
	c.says(c.cpuOf("older"), "4")
	c.forbids(provisioner, http.MethodPatch, kube.ResourceQuotas.In("older").Named(tenant.OwnName),
		"{spec: {hard: {limits.cpu: '64'}}}", "sets the quota")
	c.forbids(provisioner, http.MethodPatch, kube.LimitRanges.In("older").Named(tenant.OwnName),
		"{spec: {limits: []}}", "sets the quota")
	c.estate.Kubernetes.Version = version
}

// reinstallsGate also plays a namespace that has only the label. According to Kubernetes's issue 130887, parameters
// can freeze after the last binding has been removed.
func (c platform) reinstallsGate() {
	t := c.estate.Tenants
	quota := t.Quota
	provisioners := t.Provisioners
	listed := t.Namespaces
	t.Quota = nil
	t.Provisioners = nil
	t.Namespaces = nil
	c.upTenants()
	c.settle()
	c.create("/api/v1/namespaces", "{metadata: {name: hand, labels: {bastide/tenant: x}}}")
	c.create(podsOf("hand"), smallPod)

	t.Quota = quota
	t.Provisioners = provisioners
	t.Namespaces = listed
	_, refusal := c.planned()
	c.says(fmt.Sprint(refusal), "could start no more pods: hand", "render tenant")
	c.upTenants() // as a restore does
	c.settle()
	c.create(podsOf("hand")+dry, strings.Replace(smallPod, "name: x", "name: second", 1))
	c.forbids(provisioner, http.MethodPost, "/api/v1/namespaces", "{metadata: {name: x}}", "cannot create")

	c.applyAs("", c.objectsOf("hand")[1:3]...)
	c.upTenants()
	c.wantEmptyPlan()
	c.create(podsOf("hand")+dry, strings.Replace(smallPod, "name: x", "name: second", 1))
	c.gatesWorkloads()
}

func (c platform) revokesProvisioner() {
	c.estate.Tenants.Provisioners = []string{"platform/other"}
	var restored rbac.ClusterRoleBinding
	succeed(c.t, c.api.Get(c.t.Context(), kube.ClusterRoleBindings.Named(tenant.ProvisionerRole), &restored))
	if stale, _ := TrimRights(c.estate, &restored); len(stale) != 1 || len(restored.Subjects) > 0 {
		c.t.Errorf("a restore would bring back %v", restored.Subjects)
	}

	a, _ := c.planned()
	c.says(a.Grant, "the right to create and enter tenants to platform/other")
	c.upTenants()
	c.forbids(provisioner, http.MethodPost, "/api/v1/namespaces", "{metadata: {name: x}}", "cannot create")
	c.forbids("system:serviceaccount:platform:other", http.MethodPost, "/api/v1/namespaces", "{metadata: {name: x}}",
		"created with the label")
}
