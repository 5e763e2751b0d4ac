//go:build cluster || soak

package addons

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"strings"
	"testing"

	"bastide/internal/estate"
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
  quota: {objectSize: 128KiB, storage: {scw-bssd: 20GiB}}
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
	startControllers(t, c.front, append(controllers, "resourcequota", "clusterrole-aggregation"))
	e := must(estate.Parse("estate.yaml", []byte(tenantsBase(t)+quotaFile)))(t)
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

// startControllers runs some of Kubernetes's against an address that needs no credentials.
func startControllers(t *testing.T, address string, names []string, flags ...string) {
	var log bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program.Need(t, "kube-controller-manager"),
		"--master="+address, "--controllers="+strings.Join(names, ","), "--leader-elect=false", "--secure-port=0")
	cmd.Args = append(cmd.Args, flags...)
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
		applied += strings.Join(a.Detail.Texts(), "\n") + "\n"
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
	c.until(func() bool { // the role is bound, and the last kind is served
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
		{"sizes", quotaCluster.limitsSizes},
		{"long Jobs", quotaCluster.judgesLongJobs},
		{"Helm", quotaCluster.letsHelmWork},
		{"objects", quotaCluster.countsEveryKind},
		{"rights", quotaCluster.keepsMembersInside},
		{"the roles of add-ons", quotaCluster.bindsRolesThatAddOnsExtend},
		{"the roles of charts", quotaCluster.ignoresRolesOfCharts},
		{"what tenants gain", quotaCluster.warnsOfGains},
		{"the restart of a large workload", quotaCluster.restartsLargeWorkload},
		{"an estate that bound view", quotaCluster.notesLossOfView},
		{"an estate that bound admin", quotaCluster.replacesAdminBinding},
		{"an added kind", quotaCluster.keepsKindWithItsLimit},
		{"the line that keeps kinds", quotaCluster.offersLineForLostKinds},
		{"a namespace that is labelled by hand", quotaCluster.findsNamespaceWithoutQuota},
		{"a person who leaves", quotaCluster.revokesBeforeTheAddOn},
		{"a group that joins and leaves", quotaCluster.treatsGroupsLikePeople},
		{"the login of a database", quotaCluster.protectsLogins},
		{"a restored tenant", quotaCluster.confinesWithoutUp},
		{"leaving", quotaCluster.endsWhatLeavesTheFile},
	} {
		t.Run(step.name, func(t *testing.T) {
			c.t = t
			c.killed = t.Context()
			step.test(c)
		})
	}
}
