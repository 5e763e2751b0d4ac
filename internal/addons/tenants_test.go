//go:build cluster || soak

package addons

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

const tenantsFile = `
pools:
  - {name: system, count: 1, type: PLAY2-MICRO, taints: [{key: dedicated, value: system, effect: NoSchedule}]}
  - name: sandbox
    count: 1
    type: PLAY2-MICRO
    extensions: [siderolabs/gvisor, siderolabs/kata-containers]
    labels: {bastide/kvm: "yes"}
    taints: [{key: dedicated, value: tenants, effect: NoSchedule}]
tenants: {pools: [sandbox], namespaces: [{name: acme}]}
`

// tenancy is a cluster with tenants. The namespace acme is in the file, hand has the label and the level privileged,
// and plain has no label. The user eve may do anything in the last two.
type tenancy struct{ *bench }

// tenantsBase is the file without its pools and tenants.
func tenantsBase(t *testing.T) string {
	return strings.NewReplacer("v1.12.0, snapshot: talos", "v1.14.1", "1.35.0", "1.36.3", "/28", "/24").
		Replace(string(must(os.ReadFile("../estate/testdata/valid/minimal.yaml"))(t))) + "backup: {enabled: false}\nmaintenance: {inCluster: false}\n"
}

func TestTenants(t *testing.T) {
	t.Parallel()
	c := tenancy{startServer(t, "--authorization-mode=RBAC", "--allow-privileged=true", "--service-cluster-ip-range=10.96.0.0/12",
		"--feature-gates=CrossNamespaceVolumeDataSource=true,GenericWorkload=true", "--runtime-config=scheduling.k8s.io/v1alpha2=true").bench(t)}
	e := must(estate.Parse("estate.yaml", []byte(tenantsBase(t)+tenantsFile)))(t)
	e.Dir, e.Addons = c.estate.Dir, estate.Addons{Sandbox: e.Addons.Sandbox} // the others need charts
	c.estate = e
	c.prepare()
	c.up()
	c.settle()
	for _, step := range []struct {
		name string
		test func(tenancy)
	}{
		{"weakened guards", tenancy.restoresTenantGuards},
		{"ways to the host", tenancy.refusesWays}, {"ordinary objects", tenancy.admitsOrdinary}, {"the label", tenancy.keepsLabel},
		{"neighbours", tenancy.sparesNeighbours}, {"objects from before a rule", tenancy.findsHarm}, {"what up writes", tenancy.keepsManaged},
		{"objects from before the label", tenancy.findsUnconfined}, {"a cluster behind its file", tenancy.waitsForUpgrade},
		{"without mutation", tenancy.saysWhatToWrite}, {"a tenant that leaves the file", tenancy.staysConfined}, {"removal", tenancy.namesPodsInPlan},
		{"local volumes", tenancy.guardsLocalVolumes}, {"verify", tenancy.verifiesEachPolicy},
	} {
		t.Run(step.name, func(t *testing.T) {
			c.t = t
			c.killed = t.Context()
			step.test(c)
		})
	}
}

func (c tenancy) prepare() {
	for _, kind := range [][4]string{{"cilium.io", "CiliumClusterwideNetworkPolicy", "ciliumclusterwidenetworkpolicies", "Cluster"},
		{"cilium.io", "CiliumNetworkPolicy", "ciliumnetworkpolicies", "Namespaced"}, {"cilium.io", "CiliumEndpoint", "ciliumendpoints", "Namespaced"},
		{"cert-manager.io", "Issuer", "issuers", "Namespaced"}, {"gateway.networking.k8s.io", "Gateway", "gateways", "Namespaced"},
		{"gateway.networking.k8s.io", "BackendTLSPolicy", "backendtlspolicies", "Namespaced"}} {
		c.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
			fmt.Sprintf(`{metadata: {name: %[3]s.%[1]s, annotations: {api-approved.kubernetes.io: unapproved}},
			spec: {group: %[1]s, scope: %[4]s, names: {kind: %[2]s, plural: %[3]s},
			versions: [{name: v2, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`,
				kind[0], kind[1], kind[2], kind[3]))
	}
	c.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", `{metadata: {name: httproutes.gateway.networking.k8s.io,
		annotations: {api-approved.kubernetes.io: unapproved}},
		spec: {group: gateway.networking.k8s.io, scope: Namespaced, names: {kind: HTTPRoute, plural: httproutes}, versions: [{name: v1,
		served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`)
	c.create("/apis/node.k8s.io/v1/runtimeclasses", "{metadata: {name: runc}, handler: runc}")
	c.create(classesURI, "{metadata: {name: high}, value: 1000000}")
	for _, name := range []string{"hand", "plain", "old"} {
		c.create("/api/v1/namespaces", "{metadata: {name: "+name+", labels: {pod-security.kubernetes.io/enforce: privileged}}}")
		c.create("/apis/rbac.authorization.k8s.io/v1/namespaces/"+name+"/rolebindings",
			"{metadata: {name: eve}, subjects: [{kind: User, name: eve}], roleRef: {kind: ClusterRole, name: cluster-admin}}")
	}
	c.label("hand")
}

func (c tenancy) label(namespace string) {
	c.edit("admin", "/api/v1/namespaces/"+namespace, `{"metadata":{"labels":{"bastide/tenant":""}}}`)
}

// send makes a request with YAML as a user, or as the admin. It gives the answer with its warnings, or the refusal.
func (c tenancy) send(user, method, uri, body string) (answer string, admitted bool) {
	c.t.Helper()
	text := must(yaml.YAMLToJSON([]byte(strings.Join(strings.Fields(body), " "))))(c.t)
	r := must(http.NewRequestWithContext(c.t.Context(), method, c.address+uri, strings.NewReader(string(text))))(c.t)
	r.Header.Set("Content-Type", map[string]string{http.MethodPost: "application/json", http.MethodPatch: "application/merge-patch+json"}[method])
	if user != "" {
		r.Header.Set("Impersonate-User", user)
	}
	response := must(c.transport.RoundTrip(r))(c.t)
	text = must(io.ReadAll(response.Body))(c.t)
	succeed(c.t, response.Body.Close())
	if admitted = response.StatusCode/100 == 2; admitted {
		return string(text) + "\n# " + strings.Join(response.Header.Values("Warning"), " "), true
	}
	var status struct{ Message string }
	if yaml.Unmarshal(text, &status) != nil { // a kind that is not served yet gets plain text
		return string(text), false
	}
	return status.Message, false
}

func (c tenancy) admit(user, method, uri, body string) string {
	c.t.Helper()
	answer, admitted := c.send(user, method, uri, body)
	if !admitted {
		c.t.Fatalf("%s %s %s: %s", method, uri, body, answer)
	}
	return answer
}

func (c tenancy) create(uri, body string) string {
	c.t.Helper()
	return c.admit("", http.MethodPost, uri, body)
}

const dry = "?dryRun=All&fieldValidation=Strict"

// settle waits until the API server has loaded all policies so far: it loads them in their order.
func (c tenancy) settle() {
	name := fmt.Sprint("last-", time.Now().UnixNano())
	const root = "/apis/admissionregistration.k8s.io/v1/"
	const match = `matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps], resourceNames: [NAME]}]}`
	for _, o := range [][2]string{
		{"mutatingadmissionpolicies", `{metadata: {name: NAME}, spec: {` + match + `, reinvocationPolicy: Never,
			mutations: [{patchType: JSONPatch, jsonPatch: {expression: "[JSONPatch{op: 'add', path: '/immutable', value: true}]"}}]}}`},
		{"mutatingadmissionpolicybindings", `{metadata: {name: NAME}, spec: {policyName: NAME}}`},
		{"validatingadmissionpolicies",
			`{metadata: {name: NAME}, spec: {` + match + `, validations: [{expression: "!has(object.immutable)", message: loaded}]}}`},
		{"validatingadmissionpolicybindings", `{metadata: {name: NAME}, spec: {policyName: NAME, validationActions: [Deny]}}`},
	} {
		c.create(root+o[0], strings.ReplaceAll(o[1], "NAME", name))
	}
	c.until(func() bool {
		answer, _ := c.send("", http.MethodPost, "/api/v1/namespaces/plain/configmaps"+dry, "{metadata: {name: "+name+"}}")
		return strings.HasSuffix(answer, "loaded")
	})
}

func (c tenancy) until(done func() bool) {
	for !done() {
		time.Sleep(50 * time.Millisecond)
	}
}

// pod creates one, and gives what the API server made of it.
func (c tenancy) pod(namespace, options, body string) (p core.Pod) {
	c.t.Helper()
	succeed(c.t, yaml.Unmarshal([]byte(c.create("/api/v1/namespaces/"+namespace+"/pods"+options, body)), &p))
	return p
}

func (c tenancy) refusesWays() {
	for _, namespace := range []string{"hand", "plain"} {
		c.pod(namespace, "", named("there", podWith("", "")))
		c.create("/api/v1/namespaces/"+namespace+"/services", named("there", serviceWith("")))
	}
	for _, w := range ways() {
		method, uri := http.MethodPost, w.uri+dry
		if strings.Contains(w.uri, "/there") && !strings.HasSuffix(w.uri, "/binding") {
			method = http.MethodPatch
		}
		if answer, admitted := c.send("eve", method, strings.Replace(uri, "NS", "plain", 1), w.body); !admitted {
			c.t.Errorf("%s is refused without the label: %s", w.body, answer)
		}
		users := []string{"eve", ""}
		if strings.Contains(w.uri, "binding") || strings.HasSuffix(w.uri, "/status") || strings.HasSuffix(w.uri, "claims") {
			// an admin may do the work of Kubernetes
			users = users[:1]
		}
		for _, user := range users {
			answer, admitted := c.send(user, method, strings.Replace(uri, "NS", "hand", 1), w.body)
			if admitted || !strings.Contains(answer, "ValidatingAdmissionPolicy 'bastide-tenants-") || !strings.Contains(answer, w.says) ||
				strings.Contains(answer, "resulted in error") {
				c.t.Errorf("%s %s as %s: want a refusal with %q, got %s", w.uri, w.body, cmp.Or(user, "admin"), w.says, answer)
			}
		}
	}
	c.t.Logf("%d ways", len(ways()))
}

func (c tenancy) admitsOrdinary() {
	placement := tenant.Placement(c.estate)
	for _, namespace := range []string{"acme", "hand"} {
		for body, runtime := range map[string]string{
			podWith("", ""): "gvisor", podWith("runtimeClassName: kata", ""): "kata",
			podWith("nodeSelector: {a: b}, tolerations: [{key: dedicated, value: tenants}]", ""): "gvisor",
			podWith(ordinarySpec, ordinaryContainer):                                             "gvisor",
			podWith(placement[1:len(placement)-1], ""):                                           "gvisor",
		} {
			p := c.pod(namespace, dry, body)
			extension := map[string]string{"gvisor": estate.GVisorExtension, "kata": estate.KataExtension}[runtime]
			tolerated := slices.DeleteFunc(p.Spec.Tolerations, func(t core.Toleration) bool { return t.Key != "dedicated" || t.Effect == "" })
			why := tenant.Outside(p)
			if why != "" || *p.Spec.RuntimeClassName != runtime || p.Spec.NodeSelector[estate.ExtensionLabel(extension)] != "true" || len(tolerated) != 1 {
				c.t.Errorf("%s became %+v: %s", body, p.Spec, why)
			}
		}
		for _, w := range append(workloadsWith(ordinarySpec), way{uri: servicesURI, body: serviceWith("clusterIP: None")},
			way{uri: policiesURI, body: string(must(yaml.YAMLToJSON(must(yaml.Marshal(tenant.OwnNamespace(namespace)))(c.t)))(c.t))},
			way{uri: policiesURI,
				body: policyWith(
					"egress: [{to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}, {ipBlock: {cidr: 0.0.0.0/0}}]}]")}) {
			c.create(strings.Replace(w.uri, "NS", namespace, 1)+dry, w.body)
		}
	}
	if p := c.pod("plain", dry, podWith("", "")); p.Spec.RuntimeClassName != nil || p.Spec.NodeSelector != nil {
		c.t.Errorf("a pod of no tenant became %+v", p.Spec)
	}
	c.create("/apis/networking.k8s.io/v1/namespaces/acme/networkpolicies"+dry, policyWith("ingress: [{}], egress: [{}]")) // Cilium's denials win there
	c.admit("eve", http.MethodPatch, "/api/v1/namespaces/hand/pods/there", "{spec: {containers: "+c.containersOf("hand", "there", "newer")+"}}")
	c.admit("system:kube-scheduler", http.MethodPost, "/api/v1/namespaces/hand/pods/there/binding", binding)
	c.admit("", http.MethodPatch, "/api/v1/namespaces/hand/pods/there/status", podAddress)
	c.admit("eve", http.MethodPatch, "/api/v1/namespaces/hand/pods/there", "{spec: {containers: "+c.containersOf("hand", "there", "newest")+"}}")
	c.admit("system:serviceaccount:kube-system:endpointslice-controller", http.MethodPost,
		"/apis/discovery.k8s.io/v1/namespaces/hand/endpointslices"+dry, endpointSlice)
	c.admit("system:serviceaccount:kube-system:endpoint-controller", http.MethodPost, "/api/v1/namespaces/hand/endpoints"+dry, endpoints)
	debug := advice.Kubectl("--namespace", "hand", "debug", "there", "--copy-to", "copy",
		"--profile", "baseline", "--image", "i")
	c.follow([]problem.Problem{{Advice: advice.Sayf("as the refusal says: %s", debug)}})
	succeed(c.t, c.api.Delete(c.t.Context(), "/api/v1/namespaces/hand/pods/copy"))

	c.estate.Tenants.Runtime = estate.RuntimeKata // Kubernetes refuses a pod without the overhead of its class
	c.up()
	c.settle()
	if p := c.pod("acme", dry, podWith("", "")); *p.Spec.RuntimeClassName != "kata" || p.Spec.Overhead == nil ||
		p.Spec.NodeSelector[estate.KVMLabel] != "yes" {
		c.t.Errorf("with Kata, a pod became %+v", p.Spec)
	}
	c.estate.Tenants.Runtime = estate.RuntimeGVisor
	c.up()
	c.settle()
}

// containersOf are those of a pod, with another image.
func (c tenancy) containersOf(namespace, name, image string) string {
	var p core.Pod
	succeed(c.t, c.api.Get(c.t.Context(), "/api/v1/namespaces/"+namespace+"/pods/"+name, &p))
	p.Spec.Containers[0].Image = image
	return string(must(yaml.YAMLToJSON(must(yaml.Marshal(p.Spec.Containers))(c.t)))(c.t))
}

func (c tenancy) keepsLabel() {
	const without = "{metadata: {labels: {bastide/tenant: null}}}"
	for _, uri := range []string{"/api/v1/namespaces/hand", "/api/v1/namespaces/hand/status"} {
		c.admit("eve", http.MethodPatch, uri+dry, "{metadata: {labels: {team: a}}}")
		answer, _ := c.send("eve", http.MethodPatch, uri+dry, without)
		c.says(answer, "only an admin of the cluster removes it")
		c.admit("", http.MethodPatch, uri+dry, without)
	}
	for _, name := range []string{"kube-system", "default"} {
		answer, _ := c.send("", http.MethodPatch, "/api/v1/namespaces/"+name+dry, "{metadata: {labels: {bastide/tenant: x}}}")
		c.says(answer, "give the tenant another namespace")
	}
	c.admit("eve", http.MethodPost, "/apis/networking.k8s.io/v1/namespaces/hand/networkpolicies",
		"{metadata: {name: own}, spec: {ingress: [{from: [{podSelector: {}}]}], egress: [{to: [{podSelector: {}}]}]}}")
}
