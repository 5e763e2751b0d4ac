//go:build cluster || soak

package addons

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/addons/tenants"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
)

const (
	appsSuffix       = ".apps.example.org"
	subdomainsPolicy = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/" + tenant.SubdomainsPolicy
)

// subdomainCluster has wildcards for tenants, and a kind HTTPRoute that checks no hostname itself.
type subdomainCluster struct{ quotaCluster }

func startSubdomainCluster(t *testing.T, suffixes ...string) subdomainCluster {
	c := subdomainCluster{startQuotaCluster(t)}
	for _, suffix := range suffixes {
		wildcard := estate.EdgeHost{Name: "*" + suffix, Issuer: "dns", Tenants: true}
		c.estate.Edge.Hosts = append(c.estate.Edge.Hosts, wildcard)
	}
	c.upTenants()
	c.until(func() bool { return strings.Contains(c.refusal("plain"), tenant.SubdomainsPolicy) })
	return c
}

func routesIn(namespace string) string {
	return "/apis/gateway.networking.k8s.io/v1/namespaces/" + namespace + "/httproutes"
}

func subdomainRoute(hosts ...string) string {
	quoted := strings.ReplaceAll(fmt.Sprintf("%q", hosts), " ", ", ")
	return `{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: web},
 spec: {parentRefs: [{name: tenants, namespace: bastide-edge}], hostnames: ` + quoted + `}}`
}

// refusal is empty if admission takes an admin's route.
func (c subdomainCluster) refusal(namespace string, hosts ...string) string {
	answer, admitted := c.send("", http.MethodPost, routesIn(namespace)+"?dryRun=All", subdomainRoute(hosts...))
	if admitted {
		return ""
	}
	return answer
}

func TestAdmissionAndUpAgreeOnWhoOwnsAName(t *testing.T) {
	t.Parallel()
	var suffixes []string
	for i := range 62 {
		suffixes = append(suffixes, fmt.Sprintf(".w%02d.example.org", i))
	}
	c := startSubdomainCluster(t, append(suffixes, appsSuffix)...)
	wildcard := estate.EdgeHost{Name: "*" + appsSuffix}

	longest := strings.Repeat("n", 63)
	namespaces := []string{"a", "b", "a-b", "a--b", "a---b", "xn", "xn--b", longest}
	for _, name := range namespaces {
		c.create("/api/v1/namespaces", "{metadata: {name: "+name+"}}")
	}

	for label, owner := range map[string]string{
		"a": "a", "b": "b", "a-b": "a-b", "xn": "xn", longest: longest,
		"a--b": "b", "b--a": "a", "a--a-b": "a-b", "a-b--b": "b", "0--b": "b", "ui--b": "b",
		"a--xn": "xn", "xn-a--b": "b", "axn--b": "b", "xn--b": "", "xn--a--b": "", "XN--b": "",
		"a---b": "", "a----b": "", "--b": "", "-b": "", "-a--b": "", "a--b-": "", "a--": "", "b--a--b": "", "": "",
		"a.b": "", "a.a--b": "", "a--b.a--b": "", "a--b.b": "", "*": "", "*.b": "", "*--b": "", "*.a--b": "",
		"A--b": "", "a--B": "", "B": "", "ä--b": "", "a_a--b": "", "a\n--b": "",
		longest[:60] + "--b": "b", longest[:61] + "--b": "", "a--" + longest: "",
	} {
		for _, namespace := range namespaces {
			refusal := c.refusal(namespace, label+appsSuffix)
			owns := tenant.OwnsSubdomain(namespace, label+appsSuffix, wildcard)
			if want := namespace == owner; owns != want || (refusal == "") != want {
				t.Errorf("%s owns %q: %v, want %v; admission says %q", namespace, label, owns, want, refusal)
			}
			c.says(refusal, "!resulted in error")
		}
	}

	for _, host := range []string{"a--b.apps.example.org.", "a--b.appsxexample.org", "a--bxapps.example.org",
		"a--b.example.org", "a--b.apps.example.org.example.com"} {
		c.says(c.refusal("b", host), "takes only NAMESPACE", "APP--NAMESPACE")
	}
	c.says(c.refusal("b", "a--b"+appsSuffix, "b--a"+appsSuffix), "takes only NAMESPACE")
	c.says(c.refusal("a--b", "a--b"+appsSuffix), "use a namespace without --")

	// The most hostnames with the most wildcards stay within the API server's budget for an expression.
	if refusal := c.refusal("b", slices.Repeat([]string{longest[:60] + "--b" + appsSuffix}, 16)...); refusal != "" {
		t.Error(refusal)
	}
}

// tryTenants is upTenants for a run that may fail.
func (c subdomainCluster) tryTenants() string {
	l, p, live := c.survey(c.t.Context())
	p = p.Only(func(a plan.Action) bool { return !strings.HasPrefix(a.Step.Name, estate.EdgeName) })
	err := run.New(p, live).Run(c.t.Context(), func(blueprint.Kind) run.Executor { return l }, func(run.Event) {})
	return fmt.Sprint(err)
}

func TestUpGivesNoNameAwayThatANamespaceStillRoutes(t *testing.T) {
	t.Parallel()
	c := startSubdomainCluster(t, appsSuffix)
	for _, name := range []string{"b", "a--b"} {
		c.create("/api/v1/namespaces", "{metadata: {name: "+name+", labels: {bastide/tenant: ''}}}")
	}

	const shared = "a--b" + appsSuffix
	c.edit("bastide", subdomainsPolicy, formerSubdomainRule)
	c.until(func() bool { return c.refusal("a--b", shared) == "" })
	c.create(routesIn("a--b"), subdomainRoute(shared))

	c.says(c.tryTenants(), "the rules for tenants are not changed, because of HTTPRoute a--b/web",
		"a namespace without --", "delete httproute --namespace a--b web")
	c.says(c.refusal("b", shared), "the former rule")

	// The route comes back while up runs, as it would with Argo CD.
	c.admit("", http.MethodDelete, routesIn("a--b")+"/web", "")
	server := c.transport
	c.transport = calls(func(r *http.Request) (*http.Response, error) {
		if r.Method == http.MethodPatch && r.URL.Path == subdomainsPolicy && !r.URL.Query().Has("dryRun") {
			c.send("", http.MethodPost, routesIn("a--b"), subdomainRoute(shared))
		}
		return server.RoundTrip(r)
	})
	c.says(c.tryTenants(), "two tenants can now route the same name, because of HTTPRoute a--b/web")
	api := must(kube.New(c.address, server, time.Hour))(t)
	c.says(fmt.Sprint(must(tenants.FindUnconfined(t.Context(), api, c.estate))(t)), "HTTPRoute a--b/web", "without --")

	c.admit("", http.MethodDelete, routesIn("a--b")+"/web", "")
	c.upTenants()
	c.create(routesIn("b"), subdomainRoute(shared))
	c.says(c.refusal("a--b", shared), "use a namespace without --")
}

// formerSubdomainRule is a patch for the rule of the releases that gave each namespace exactly its own name.
const formerSubdomainRule = `{"spec": {"validations": [{"message": "the former rule",
"expression": "object.spec.hostnames.all(host, host == request.namespace + '` + appsSuffix + `')"}]}}`
