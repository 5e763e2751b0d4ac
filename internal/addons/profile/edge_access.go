package profile

import (
	"slices"

	"bastide/internal/estate"
	edgeingress "bastide/internal/estate/ingress"
)

// ingressArgs let Traefik serve the Ingresses of its own class, only over HTTPS.
func ingressArgs(e *estate.Estate) []string {
	if !e.Edge.ServesIngresses() {
		return nil
	}
	const provider = "--providers.kubernetesingress."
	status := "publishedservice=" + estate.EdgeNamespace + "/" + estate.EdgeName
	if e.Public() { // Argo CD waits for any address in an Ingress's status
		status = "hostname=" + slices.Concat(e.Edge.NamedHosts(), e.Edge.Wildcards())[0].PlainName()
	}
	return []string{
		provider + "ingressclass=" + edgeingress.Class,
		provider + "labelselector=!" + edgeingress.Unserved,
		provider + "ingressendpoint." + status,
		provider + "strictprefixmatching=true",
		provider + "allowemptyservices=true", // or a path without pods would fall through to a shorter one
		"--entrypoints.https.asdefault=true",
		"--entrypoints.https.http.tls=true",
	}
}
