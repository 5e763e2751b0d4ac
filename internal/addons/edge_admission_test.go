//go:build cluster || soak

package addons

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

func TestAdmissionOfIngresses(t *testing.T) {
	t.Parallel()
	b := startServer(t).bench(t)
	e := edgeEstate(t, privateEdge+"  ingress: true\n")
	install := func(kind string) {
		for _, o := range must(profile.Objects(e, estate.EdgeName, profile.Facts{}))(t) {
			if strings.HasPrefix(o.GetKind(), kind) {
				must(b.api.Apply(t.Context(), o, kube.Applying{}))(t)
			}
		}
	}
	must(b.api.Apply(t.Context(), object.Ref{APIVersion: "v1", Kind: "Namespace", Name: "web"}.Object(), kube.Applying{}))(t)
	install("IngressClass")
	install("ValidatingAdmissionPolicy")

	var warnings []string
	user := must(kube.New(b.address, calls(func(r *http.Request) (*http.Response, error) {
		answer, err := b.transport.RoundTrip(r)
		if err == nil && r.Method == http.MethodPatch {
			warnings = answer.Header.Values("Warning")
		}
		return answer, err
	}), time.Hour))(t)
	apply := func(text string, how kube.Applying) string {
		o, err := user.Apply(t.Context(), must(kube.Decode([]byte(text)))(t)[0], how)
		if err != nil {
			return err.Error()
		}
		return fmt.Sprint(o.Object["spec"], warnings)
	}
	// await waits for the API server to load a policy.
	await := func(text, want string) {
		t.Logf("waiting for %q", want)
		for !strings.Contains(apply(text, kube.Applying{Try: true}), want) {
			time.Sleep(100 * time.Millisecond)
		}
	}

	await(ingressOf("a", "", "/admin", withLogin), "may be open to everybody")
	await(ingressOf("a", "", "/(.*)", ""), "is a pattern")
	site := ingressOf("site", "", "/", "")
	for text, want := range map[string]string{
		site + "  tls: [{secretName: own}]":                                                           "can displace",
		ingressOf("a", "", "/", "annotations: {nginx.ingress.kubernetes.io/rewrite-target: /}"):       "URLRewrite",
		ingressOf("a", "", "/", "annotations: {nginx.ingress.kubernetes.io/backend-protocol: HTTPS}"): "protocol",
		ingressOf("a", "", "/", "annotations: {nginx.ingress.kubernetes.io/backend-protocol: HTTP}"):  "!AdmissionPolicy",
		ingressOf("a", "nginx", "/(.*)", ""):                                                          "!AdmissionPolicy",
	} {
		b.says(apply(text, kube.Applying{Try: true}), "rules", want)
	}

	b.says(apply(site, kube.Applying{}), "ingressClassName:bastide-edge")
	await(site, "removes the class")
	install("MutatingAdmissionPolicy")
	await(site, "ingressClassName:bastide-edge")
	b.says(apply(ingressOf("site", "nginx", "/", ""), kube.Applying{}), "ingressClassName:nginx")
}
