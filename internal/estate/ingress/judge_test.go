package ingress

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"bastide/internal/estate"
)

func TestWhichIngressesAreServed(t *testing.T) {
	judge := NewJudge(&estate.Estate{Tenants: &estate.Tenants{}, Edge: estate.Edge{Hosts: []estate.EdgeHost{
		{Name: "open"}, {Name: "shop", Service: "shop/site:80"}, {Name: "acme", Namespace: "acme"}, {Name: "eu", Namespace: "shop--eu"}}}})
	const open = "rules: [{host: open}]"
	for _, c := range []struct{ namespace, annotations, spec, refusal string }{
		{"web", "null", open + ", tls: null", ""},
		{"web", "{cert-manager.io/cluster-issuer: x, example.org/author: me, nginx.ingress.kubernetes.io/proxy-body-size: 1m}", open, ""},
		{"shop", "{traefik.ingress.kubernetes.io/router.tls: 'true'}", "rules: [{host: shop}, {host: open}], tls: [{secretName: own}]", ""},
		{"acme", "{}", "rules: [{host: acme}], tls: [{hosts: [acme]}]", ""},
		{"shopping", "{}", open, ""},
		{"web", "{}", "defaultBackend: {}", "needs a host"},
		{"web", "{}", "rules: [{host: open}, {}]", "needs a host"},
		{"web", "{}", "rules: [{host: '*.example.org'}]", "needs a host"},
		{"web", "{}", "rules: [{host: shop}]", "does not give this host"},
		{"acme", "{}", open, "does not give this host"},
		{"acme", "{}", "rules: [{host: acme}], tls: [{secretName: own}]", "remove secretName"},
		{"web", "{nginx.ingress.kubernetes.io/auth-type: basic}", open, "a login"},
		{"web", "{nginx.ingress.kubernetes.io/whitelist-source-range: 10.0.0.0/8}", open, "a login"},
		{"web", "{haproxy.org/allow-list: 10.0.0.0/8}", open, "a login"},
		{"web", "{traefik.ingress.kubernetes.io/router.middlewares: login}", open, "a login"},
		{"web", "{traefik.ingress.kubernetes.io/Router.Priority: '9000000000'}", open, "the priority"},
		{"web", "{traefik.ingress.kubernetes.io/router.entrypoints: http}", open, "the entry point"},
		{"acme", "{}", "rules: [" + strings.Repeat("{host: acme},", 17) + "]", "at most 16"},
		{"shop--eu", "{}", "rules: [{host: eu}]", "begin alike"},
		{"acme-billing", "{}", open, "begin alike"},
	} {
		var o unstructured.Unstructured
		text := fmt.Sprintf("{metadata: {namespace: %s, annotations: %s}, spec: {%s}}", c.namespace, c.annotations, c.spec)
		if err := yaml.Unmarshal([]byte(text), &o.Object); err != nil {
			t.Fatal(err)
		}
		got := judge.Refusal(&o, c.namespace == "acme" || c.namespace == "shop--eu")
		if !strings.Contains(got, c.refusal) || (c.refusal == "" && got != "") {
			t.Errorf("%s: %q, want %q", text, got, c.refusal)
		}
	}
}
