package standin

import (
	"fmt"
	"strings"
)

// kind is a kind that an add-on brings. Its first version is the stored one.
type kind struct {
	group, name, plural, scope string
	versions                   []string
}

const (
	gateway    = "gateway.networking.k8s.io"
	namespaced = "Namespaced"
	cluster    = "Cluster"
)

var gatewayKinds = []kind{
	{gateway, "BackendTLSPolicy", "backendtlspolicies", namespaced, []string{"v1"}},
	{gateway, "GatewayClass", "gatewayclasses", cluster, []string{"v1", "v1beta1"}},
	{gateway, "Gateway", "gateways", namespaced, []string{"v1", "v1beta1"}},
	{gateway, "GRPCRoute", "grpcroutes", namespaced, []string{"v1"}},
	{gateway, "HTTPRoute", "httproutes", namespaced, []string{"v1", "v1beta1"}},
	{gateway, "ListenerSet", "listenersets", namespaced, []string{"v1"}},
	{gateway, "ReferenceGrant", "referencegrants", namespaced, []string{"v1beta1", "v1"}},
	{gateway, "TCPRoute", "tcproutes", namespaced, []string{"v1"}},
	{gateway, "TLSRoute", "tlsroutes", namespaced, []string{"v1"}},
	{gateway, "UDPRoute", "udproutes", namespaced, []string{"v1"}},
}

var certManagerKinds = []kind{
	{"acme.cert-manager.io", "Challenge", "challenges", namespaced, []string{"v1"}},
	{"acme.cert-manager.io", "Order", "orders", namespaced, []string{"v1"}},
	{"cert-manager.io", "CertificateRequest", "certificaterequests", namespaced, []string{"v1"}},
	{"cert-manager.io", "Certificate", "certificates", namespaced, []string{"v1"}},
	{"cert-manager.io", "ClusterIssuer", "clusterissuers", cluster, []string{"v1"}},
	{"cert-manager.io", "Issuer", "issuers", namespaced, []string{"v1"}},
}

var argoCDKinds = []kind{
	{"argoproj.io", "Application", "applications", namespaced, []string{"v1alpha1"}},
	{"argoproj.io", "ApplicationSet", "applicationsets", namespaced, []string{"v1alpha1"}},
	{"argoproj.io", "AppProject", "appprojects", namespaced, []string{"v1alpha1"}},
}

// definitions writes CustomResourceDefinitions that accept any content.
func definitions(kinds []kind, annotations string) []byte {
	var out []byte
	for _, k := range kinds {
		out = fmt.Appendf(out, `---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[1]s.%[2]s, annotations: {%[3]s}}
spec:
  group: %[2]s
  scope: %[4]s
  names: {kind: %[5]s, plural: %[1]s, singular: %[6]s}
  versions:
`, k.plural, k.group, annotations, k.scope, k.name, strings.ToLower(k.name))
		for i, v := range k.versions {
			out = fmt.Appendf(out,
				"    - {name: %s, served: true, storage: %t, schema: {openAPIV3Schema: {type: object, "+
					"x-kubernetes-preserve-unknown-fields: true}}}\n", v, i == 0)
		}
	}
	return out
}
