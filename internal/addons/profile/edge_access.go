package profile

import (
	"fmt"
	"strings"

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
		status = "hostname=" + e.Edge.Hosts[0].Name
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

// addressListFolder is where the proxy has its ConfigMap.
const addressListFolder = "/etc/edge"

// addressLists is Traefik's configuration for the hosts with cidrs, or empty. One router of the highest priority takes
// the requests of all other addresses, and refuses them. So a route or an Ingress need not know of the list, and cannot
// leave it out.
func addressLists(g estate.Edge) string {
	var routers strings.Builder
	for i, h := range g.Hosts {
		var listed []string
		for _, r := range h.CIDRs {
			listed = append(listed, fmt.Sprintf("ClientIP(`%s`)", r.Masked()))
		}
		if listed != nil {
			fmt.Fprintf(&routers, `    strangers-%d:
      rule: %q
      priority: 2000000000
      entryPoints: [https]
      tls: {}
      middlewares: [refuse]
      service: noop@internal
`, i, "Host(`"+h.Name+"`) && !("+strings.Join(listed, " || ")+")")
		}
	}
	if routers.Len() == 0 {
		return ""
	}
	return "http:\n  middlewares:\n    refuse: {ipAllowList: {sourceRange: [255.255.255.255/32]}}\n  routers:\n" +
		routers.String()
}
