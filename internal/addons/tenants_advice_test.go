//go:build cluster || soak

package addons

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"

	"bastide/internal/addons/tenants"
	"bastide/internal/estate/tenant"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/sim/program"
)

// follow runs the command of each piece of advice.
func (c tenancy) follow(found []problem.Problem) {
	front := httptest.NewServer(&httputil.ReverseProxy{Transport: c.transport, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(must(url.Parse(c.address))(c.t))
	}})
	defer front.Close()
	for _, f := range found {
		door := advice.Kubectl()
		if !f.Advice.Command.Is(door...) {
			c.t.Fatalf("%s: this has no command of kubectl", f.Advice)
		}
		words := f.Advice.Command[len(door):]
		cmd := exec.CommandContext(c.t.Context(), program.Need(c.t, "kubectl"), append([]string{"--server", front.URL}, words...)...)
		cmd.Env = []string{"HOME=" + c.t.TempDir(), "KUBECONFIG=" + filepath.Join(c.t.TempDir(), "none")}
		if out, err := cmd.CombinedOutput(); err != nil {
			c.t.Errorf("%s: %v: %s", f.Advice, err, out)
		}
	}
}

func (c tenancy) unconfined() []problem.Problem {
	return must(tenants.FindUnconfined(c.t.Context(), c.api, c.estate))(c.t)
}

func (c tenancy) findsUnconfined() {
	if found := c.unconfined(); len(found) > 0 {
		c.t.Fatalf("admitted objects are unconfined: %v", found)
	}
	c.pod("old", "", named("early", podWith("", "")))
	c.create("/api/v1/namespaces/old/services", serviceWith("type: NodePort"))
	c.create("/apis/networking.k8s.io/v1/namespaces/old/networkpolicies", policyWith("ingress: [{}]"))
	c.create("/apis/networking.k8s.io/v1/namespaces/old/networkpolicies", named("ranges", policyWith("egress: [{to: [{ipBlock: {cidr: 10.0.0.0/8}}]}]")))
	workload := workloadsWith("hostPID: true")[0]
	c.create(strings.Replace(workload.uri, "NS", "old", 1), workload.body)
	c.label("old")
	c.until(func() bool { // admission has seen the label
		_, admitted := c.send("", http.MethodPost, "/api/v1/namespaces/old/pods"+dry, podWith("hostPID: true", ""))
		return !admitted
	})
	answer, _ := c.send("eve", http.MethodPatch, "/api/v1/namespaces/old/pods/early",
		"{spec: {containers: "+c.containersOf("old", "early", "other")+"}}")
	c.says(answer, "runs only in gvisor or kata")
	c.admit("eve", http.MethodPatch, "/api/v1/namespaces/old/pods/early", "{metadata: {annotations: {a: b}}}")
	c.admit("eve", http.MethodPatch, "/apis/apps/v1/namespaces/old/deployments/x", "{spec: {replicas: 0}}")

	found := c.unconfined()
	c.says(fmt.Sprint(found), "Pod old/early: it runs on its node's own kernel; delete it, and create it again", "Service old/x", "NetworkPolicy old/x",
		"NetworkPolicy old/ranges", "!plain/")
	c.follow(found)
	c.pod("old", "", named("early", podWith("", "")))
	c.create("/api/v1/namespaces/old/services", serviceWith(""))
	if found := c.unconfined(); len(found) > 0 {
		c.t.Errorf("after the advice: %v", found)
	}
}

// waitsForUpgrade hides the kinds that Kubernetes 1.35 lacks. upgrade applies add-ons first, so they must not fail.
func (c tenancy) waitsForUpgrade() {
	whole := c.transport
	defer func() { c.transport = whole }()
	for _, kind := range []string{"mutatingadmissionpolicies", "mutatingadmissionpolicybindings"} {
		succeed(c.t, c.api.Delete(c.t.Context(), "/apis/admissionregistration.k8s.io/v1/"+kind+"/"+tenant.PodPolicy))
	}
	c.transport = calls(func(r *http.Request) (*http.Response, error) {
		answer, err := whole.RoundTrip(r)
		if err == nil && r.URL.Path == "/apis/admissionregistration.k8s.io/v1" {
			var text []byte
			text, err = io.ReadAll(answer.Body)
			answer.Body = io.NopCloser(strings.NewReader(strings.ReplaceAll(string(text), `"MutatingAdmission`, `"UnknownAdmission1`)))
			answer.ContentLength = -1
		}
		return answer, err
	})
	c.did(c.up(), "mutating")
	c.transport = whole
	c.says(strings.Join(c.up(), "\n"), "create mutatingadmissionpolicies/", "create mutatingadmissionpolicybindings/")
}

func (c tenancy) saysWhatToWrite() {
	c.estate.Kubernetes.Version = "1.35.0"
	c.up()
	c.settle()
	for i, w := range append(workloadsWith(""), way{uri: podsURI, body: podWith("", "")}) {
		uri := strings.Replace(w.uri, "NS", "acme", 1) + dry
		answer, _ := c.send("", http.MethodPost, uri, w.body)
		_, spec, told := strings.Cut(answer, "write this into the pod's spec: {")
		if !told {
			c.t.Fatalf("%s: %s", w.body, answer)
		}
		spec = strings.TrimSuffix(spec, "}")
		c.create(uri, append(workloadsWith(spec), way{body: podWith(spec, "")})[i].body)
	}
}

// staysConfined hands a tenant's namespace to another add-on, as a route or a chart would.
func (c tenancy) staysConfined() {
	listed := c.estate.Tenants.Namespaces
	c.estate.Tenants.Namespaces = nil
	c.manifest("shop", "{apiVersion: v1, kind: Namespace, metadata: {name: acme}}")
	c.says(c.plan(), "!bastide/tenant:")
	c.up()
	c.says(fmt.Sprint(c.find("/api/v1/namespaces/acme").GetLabels()), "bastide/tenant:acme", "enforce:baseline")
	if text := c.plan(); text != "" {
		c.t.Errorf("the next plan is\n%s", text)
	}
	c.drop("shop")
	c.estate.Tenants.Namespaces = listed
	c.up()
}

func (c tenancy) namesPodsInPlan() {
	c.says(c.plan(), "!tenants still have pods")
	c.estate.Tenants = nil
	c.says(c.plan(), "delete tenants", "tenants still have pods: hand (1), old (1);", "Namespace acme: stays")
	for _, uri := range []string{"hand/pods/there", "old/pods/early"} {
		succeed(c.t, c.api.Delete(c.t.Context(), "/api/v1/namespaces/"+uri+"?gracePeriodSeconds=0"))
	}
	c.says(c.plan(), "delete tenants", "!tenants still have pods")
	c.up()
	found := c.unconfined()
	c.says(fmt.Sprint(found), "Namespace acme: it has the label bastide/tenant, but the file has no tenants")
	c.follow(found)
	if found := c.unconfined(); len(found) > 0 {
		c.t.Errorf("after the advice: %v", found)
	}
}
