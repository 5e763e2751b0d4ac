package rekey

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestKeysInEtcdLeadToTheirObjects(t *testing.T) {
	resource := func(apiVersion, group, name string, namespaced bool) apiResource {
		return apiResource{apiVersion, metav1.APIResource{Group: group, Name: name, Namespaced: namespaced}}
	}
	all := []apiResource{resource("v1", "", "secrets", true), resource("v1", "", "services", true), resource("v1", "", "nodes", false),
		resource("apps/v1", "apps", "deployments", true), resource("example.org/v1", "example.org", "secrets", true),
		resource("rbac.authorization.k8s.io/v1", "rbac.authorization.k8s.io", "clusterroles", false)}
	for key, want := range map[string]string{
		"/registry/secrets/a/b":             "/api/v1/namespaces/a/secrets/b",
		"/registry/services/specs/a/b":      "/api/v1/namespaces/a/services/b",
		"/registry/minions/a":               "/api/v1/nodes/a",
		"/registry/deployments/a/b":         "/apis/apps/v1/namespaces/a/deployments/b",
		"/registry/example.org/secrets/a/b": "/apis/example.org/v1/namespaces/a/secrets/b",
		"/registry/clusterroles/a?b":        "/apis/rbac.authorization.k8s.io/v1/clusterroles/a%3Fb",
		"/registry/services/endpoints/a/b":  "",
	} {
		have := ""
		for _, r := range all {
			have += r.uri(key)
		}
		if have != want {
			t.Errorf("%s leads to %q, want %q", key, have, want)
		}
	}
}
