//go:build cluster || soak

package addons

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	rbac "k8s.io/api/rbac/v1"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/sim/program"
)

// quotaFile has the quota that init writes for its default worker.
const quotaFile = `
pools:
  - {name: web, count: 1, type: PLAY2-MICRO}
  - {name: box, count: 1, type: PLAY2-MICRO, extensions: [siderolabs/gvisor], taints: [{key: dedicated, value: tenants, effect: NoSchedule}]}
dns: {zone: example.org}
edge: {hosts: [{name: acme.example.org, namespace: acme}, {name: www.example.org}]}
tenants:
  pools: [box]
  quota: {storage: {scw-bssd: 20GiB}}
  namespaces: [{name: acme, groups: [acme-team]}, {name: rival, groups: [rival-team]}]
`

// quotaCluster has the tenants of quotaFile, and the controllers of Kubernetes that quotas and roles need.
type quotaCluster struct {
	tenancy
	front string // an address without TLS, at which a program is the admin
}

func startQuotaCluster(t *testing.T, controllers ...string) quotaCluster {
	c := quotaCluster{tenancy: tenancy{startServer(t, "--authorization-mode=RBAC").bench(t)}}
	c.front = c.serve(c.transport)
	c.startControllers(append(controllers, "resourcequota", "clusterrole-aggregation"))
	base := strings.NewReplacer("v1.12.0, snapshot: talos", "v1.14.1", "1.35.0", "1.36.3", "/28", "/24").
		Replace(string(must(os.ReadFile("../estate/testdata/valid/minimal.yaml"))(t)))
	e := must(estate.Parse("estate.yaml", []byte(base+quotaFile)))(t)
	e.Dir = c.estate.Dir
	e.Addons = estate.Addons{Sandbox: e.Addons.Sandbox} // the others need charts
	c.estate = e
	c.create("/api/v1/namespaces", "{metadata: {name: plain}}")
	c.create("/apis/storage.k8s.io/v1/storageclasses",
		"{metadata: {name: scw-bssd, annotations: {storageclass.kubernetes.io/is-default-class: 'true'}}, provisioner: csi.scaleway.com}")
	c.define("cilium.io", "CiliumClusterwideNetworkPolicy", "ciliumclusterwidenetworkpolicies", "Cluster", "v2")
	c.define("cilium.io", "CiliumNetworkPolicy", "ciliumnetworkpolicies", "Namespaced", "v2")
	c.upTenants()
	c.define("gateway.networking.k8s.io", "HTTPRoute", "httproutes", "Namespaced", "v1") // after the quota was counted
	c.settle()
	return c
}

func (c quotaCluster) serve(transport http.RoundTripper) string {
	target := must(url.Parse(c.address))(c.t)
	front := httptest.NewServer(&httputil.ReverseProxy{
		Transport:     transport,
		FlushInterval: -1,
		Rewrite:       func(r *httputil.ProxyRequest) { r.SetURL(target) },
	})
	c.t.Cleanup(front.Close)
	return front.URL
}

func (c quotaCluster) startControllers(names []string) {
	t := c.t
	var log bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program.Need(t, "kube-controller-manager"),
		"--master="+c.front, "--controllers="+strings.Join(names, ","), "--leader-elect=false", "--secure-port=0")
	cmd.Stderr = &log
	succeed(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // the end of the test has killed it
		if t.Failed() {
			t.Logf("the end of the controllers' log:\n%s", log.Bytes()[max(0, log.Len()-2000):])
		}
	})
}

func (c quotaCluster) define(group, kind, plural, scope, version string) {
	c.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", fmt.Sprintf(`{
		metadata: {name: %[3]s.%[1]s, annotations: {api-approved.kubernetes.io: unapproved}},
		spec: {group: %[1]s, scope: %[4]s, names: {kind: %[2]s, plural: %[3]s}, versions: [{name: %[5]s, served: true, storage: true,
		schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`, group, kind, plural, scope, version))
}

// upTenants is up for all add-ons but those of the edge, which need charts. It returns the plan that it applied.
func (c quotaCluster) upTenants() (applied string) {
	c.t.Helper()
	l, p, live := c.survey(c.t.Context())
	p = p.Only(func(a plan.Action) bool { return !strings.HasPrefix(a.Step.Name, estate.EdgeName) })
	for _, a := range p.Actions {
		applied += strings.Join(a.Detail, "\n") + "\n"
	}
	succeed(c.t, run.New(p, live).Run(c.t.Context(), func(blueprint.Kind) run.Executor { return l }, func(run.Event) {}))
	return applied
}

// transportOf makes the requests of a user who has only one group.
func (c quotaCluster) transportOf(group string) http.RoundTripper {
	return calls(func(r *http.Request) (*http.Response, error) {
		r = r.Clone(r.Context())
		r.Header.Set("Impersonate-User", "dev")
		r.Header.Set("Impersonate-Group", group)
		return c.transport.RoundTrip(r)
	})
}

// as is the cluster for such a user. Only its methods for single requests work.
func (c quotaCluster) as(group string) tenancy {
	return tenancy{&bench{server: server{c.address, c.transportOf(group)}, t: c.t}}
}

// refuses wants a request of acme's team to fail, with some words.
func (c quotaCluster) refuses(method, uri, body string, words ...string) {
	c.t.Helper()
	answer, admitted := c.as("acme-team").send("", method, uri, body)
	if admitted {
		c.t.Errorf("%s %s %s is admitted", method, uri, body)
		return
	}
	c.says(answer, append(words, "!resulted in error", "!failed expression")...)
}

func (c quotaCluster) reads(group, namespace string) bool {
	_, admitted := c.as(group).send("", http.MethodGet, "/api/v1/namespaces/"+namespace+"/secrets", "")
	return admitted
}

const (
	fromFile = "from the estate's file"

	acmeCore     = "/api/v1/namespaces/acme/"
	acmeApps     = "/apis/apps/v1/namespaces/acme/"
	acmeBindings = "/apis/rbac.authorization.k8s.io/v1/namespaces/acme/rolebindings"
	acmeRoutes   = "/apis/gateway.networking.k8s.io/v1/namespaces/acme/httproutes"
)

func TestQuotasAndMembers(t *testing.T) {
	t.Parallel()
	c := startQuotaCluster(t)
	c.until(func() bool { // the role has its parts, and the last kind is served
		_, admitted := c.as("acme-team").send("", http.MethodGet, acmeRoutes, "")
		return admitted && c.reads("acme-team", "acme")
	})
	for _, step := range []struct {
		name string
		test func(quotaCluster)
	}{
		{"routes", quotaCluster.keepsRoutesOnOwnHosts},
		{"storage", quotaCluster.givesOnlyListedStorage},
		{"limits", quotaCluster.limitsPods},
		{"objects", quotaCluster.countsEveryKind},
		{"rights", quotaCluster.keepsMembersInside},
		{"a namespace that is labelled by hand", quotaCluster.findsNamespaceWithoutQuota},
		{"a person who leaves", quotaCluster.revokesBeforeTheAddOn},
		{"leaving", quotaCluster.endsWhatLeavesTheFile},
	} {
		t.Run(step.name, func(t *testing.T) {
			c.t = t
			c.killed = t.Context()
			step.test(c)
		})
	}
}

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

func claimOf(metadata, size, spec string) string {
	return fmt.Sprintf("{metadata: {%s}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: %s}}, %s}}", metadata, size, spec)
}

func podSpecOf(resources, more string) string {
	return "{containers: [{name: app, image: i, resources: {" + resources + "}}], " + more + "}"
}

// workloadOf is a Deployment or a StatefulSet.
func workloadOf(podSpec, more string) string {
	return "{metadata: {name: x}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: " + podSpec + "}, " + more + "}}"
}

func (c quotaCluster) givesOnlyListedStorage() {
	const claims, retain, advice = acmeCore + "persistentvolumeclaims", "storageClassName: scw-bssd-retain", "write storageClassName: scw-bssd"
	for _, claim := range []string{
		claimOf("name: x", "9000G", retain),
		claimOf("name: x", "1G", "storageClassName: created-later"),
		claimOf("name: x", "1G", "storageClassName: ''"),
		claimOf("name: x, annotations: {volume.beta.kubernetes.io/storage-class: scw-bssd-retain}", "1G", ""),
	} {
		c.refuses(http.MethodPost, claims, claim, tenant.StoragePolicy, advice)
	}
	c.refuses(http.MethodPost, claims, claimOf("name: x", "21Gi", ""), "exceeded quota")
	c.refuses(http.MethodPost, claims, claimOf("name: x", "1G", "volumeAttributesClassName: fast"), "remove volumeAttributesClassName")

	ephemeral := podSpecOf("", "volumes: [{name: v, ephemeral: {volumeClaimTemplate: "+claimOf("", "1G", retain)+"}}]")
	c.refuses(http.MethodPost, acmeCore+"pods", "{metadata: {name: x}, spec: "+ephemeral+"}", advice)
	c.refuses(http.MethodPost, acmeApps+"deployments", workloadOf(ephemeral, ""), advice)
	set := func(replicas, spec string) string {
		return workloadOf(podSpecOf("", ""), "replicas: "+replicas+", volumeClaimTemplates: ["+claimOf("name: v", "8Gi", spec)+"]")
	}
	c.refuses(http.MethodPost, acmeApps+"statefulsets", set("1", retain), advice)
	c.refuses(http.MethodPost, acmeApps+"statefulsets", set("3", ""), "more storage than the quota has, 20Gi")

	team := c.as("acme-team")
	team.create(acmeApps+"statefulsets"+dry, set("2", ""))
	team.create(claims, claimOf("name: data", "20Gi", ""))
	team.admit("", http.MethodPatch, claims+"/data", "{metadata: {labels: {a: b}}}")
	c.refuses(http.MethodPost, claims, claimOf("name: more", "1G", "storageClassName: scw-bssd"), "exceeded quota")

	// Without its finalizer, a claim would leave the quota while a pod still uses its volume.
	const unprotect = "{metadata: {finalizers: null}}"
	c.refuses(http.MethodPatch, claims+"/data", unprotect, "delete the pods that use it")
	c.admit("", http.MethodPatch, claims+"/data"+dry, unprotect)
	const controller = "system:serviceaccount:kube-system:pvc-protection-controller" // it has no right to patch
	c.admit(controller, http.MethodPut, claims+"/data"+dry, claimOf("name: data", "20Gi", "storageClassName: scw-bssd"))
}

func (c quotaCluster) limitsPods() {
	pod := func(name, resources string) string {
		return "{metadata: {name: " + name + "}, spec: " + podSpecOf(resources, "") + "}"
	}
	team := c.as("acme-team")
	limits := team.pod("acme", "", pod("plain", "")).Spec.Containers[0].Resources.Limits
	c.says(fmt.Sprint(limits.Cpu(), limits.Memory(), limits.StorageEphemeral()), "250m 256Mi 512Mi")
	c.refuses(http.MethodPost, acmeCore+"pods", pod("x", "limits: {memory: 3Gi}"), "exceeded quota", "limits.memory")
	c.refuses(http.MethodPost, acmeCore+"pods", pod("x", "limits: {cpu: 2}"), "exceeded quota", "limits.cpu")
	c.refuses(http.MethodPost, acmeCore+"pods", pod("x", "limits: {memory: 0}"), "minimum memory")
	for _, request := range []string{"cpu: 2", "memory: 3Gi"} { // the scheduler reserves what the pod as a whole asks for
		spec := podSpecOf("limits: {cpu: 1m, memory: 1Mi}", "resources: {requests: {"+request+"}}")
		c.refuses(http.MethodPost, acmeCore+"pods"+dry, "{metadata: {name: x}, spec: "+spec+"}", "exceeded quota", "requests.")
	}

	const deployments = acmeApps + "deployments"
	for _, w := range []struct{ refused, words, advised string }{
		{"requests: {memory: 1Gi}", "the container app requests memory: 1Gi, which is more than", "requests: {memory: 1Gi}, limits: {memory: 1Gi}"},
		{"requests: {cpu: 0}", "write at least 1m", "requests: {cpu: 1m}"},
		{"limits: {cpu: 1001m}", "more cpu than the quota has, 2;", "limits: {cpu: 1}"},
	} {
		c.refuses(http.MethodPost, deployments, workloadOf(podSpecOf(w.refused, ""), "replicas: 2"), tenant.LimitsPolicy, w.words)
		team.create(deployments+dry, workloadOf(podSpecOf(w.advised, ""), "replicas: 2"))
		team.pod("acme", dry, pod("x", w.advised))
	}
	const wholePod = "resources: {limits: {memory: 100Mi}}"
	c.refuses(http.MethodPost, deployments, workloadOf(podSpecOf("", wholePod), ""), tenant.LimitsPolicy, "its own resources.limits")
	advised := podSpecOf("limits: {memory: 100Mi}", wholePod)
	team.create(deployments+dry, workloadOf(advised, ""))
	team.pod("acme", dry, "{metadata: {name: x}, spec: "+advised+"}")
	job := "{template: {spec: " + podSpecOf("requests: {cpu: 1}", "restartPolicy: Never") + "}}"
	c.refuses(http.MethodPost, "/apis/batch/v1/namespaces/acme/cronjobs",
		"{metadata: {name: x}, spec: {schedule: '@daily', jobTemplate: {spec: "+job+"}}}", "requests cpu: 1")
}

// countsEveryKind compares the quota with what this version of Kubernetes lets the members create.
func (c quotaCluster) countsEveryKind() {
	var role rbac.ClusterRole
	succeed(c.t, c.api.Get(c.t.Context(), "/apis/rbac.authorization.k8s.io/v1/clusterroles/admin", &role))
	var quota core.ResourceQuota
	succeed(c.t, c.api.Get(c.t.Context(), acmeCore+"resourcequotas/"+tenant.OwnName, &quota))
	for _, rule := range role.Rules {
		for _, group := range rule.APIGroups {
			for _, plural := range rule.Resources {
				stored := group != "extensions" && group != "authorization.k8s.io" && !strings.Contains(plural, "/")
				_, counted := quota.Status.Used[core.ResourceName(strings.TrimSuffix("count/"+plural+"."+group, "."))]
				if slices.Contains(rule.Verbs, "create") && stored && !counted && plural != "events" {
					c.t.Errorf("no quota counts %s in the group %q", plural, group)
				}
			}
		}
	}
	const event = "{metadata: {name: x}, involvedObject: {kind: Pod, namespace: acme, name: plain}}"
	c.refuses(http.MethodPost, acmeCore+"events", event, tenant.EventsPolicy)
	c.admit("system:kube-scheduler", http.MethodPost, acmeCore+"events", event)

	c.estate.Tenants.Namespaces[0].Quota = &estate.Quota{Objects: map[string]int{"configmaps": 1}}
	c.upTenants()
	c.as("acme-team").create(acmeCore+"configmaps", "{metadata: {name: first}}")
	c.refuses(http.MethodPost, acmeCore+"configmaps", "{metadata: {name: second}}", "exceeded quota", "count/configmaps=1")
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
	c.refuses(http.MethodPost, acmeBindings+dry, binding(tenant.OwnName, own), "denied request")
	c.refuses(http.MethodDelete, acmeBindings+"/"+tenant.OwnName, "{}", fromFile)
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

func (c quotaCluster) findsNamespaceWithoutQuota() {
	c.create("/api/v1/namespaces", "{metadata: {name: hand, labels: {bastide/tenant: x}}}")
	found := must(FindWithoutQuota(c.t.Context(), c.api, c.estate))(c.t)
	c.says(fmt.Sprint(found), "Namespace hand", "add {name: hand} to tenants.namespaces", "!acme", "!plain")
	c.follow(found)
	c.estate.Tenants.Namespaces = append(c.estate.Tenants.Namespaces, estate.Tenant{Name: "hand"})
	c.upTenants()
	if c.find("/api/v1/namespaces/hand/resourcequotas/"+tenant.OwnName) == nil {
		c.t.Error("the advice brought no quota")
	}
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
		"RoleBinding acme/bastide-tenant: is deleted")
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
