package estate

import (
	"fmt"
	"slices"
	"strings"
)

// mostHostRanges keeps the rule that the proxy tests for each request short.
const mostHostRanges = 256

// ServesIngresses says whether the proxy reads Ingresses.
func (g Edge) ServesIngresses() bool { return g.Ingress && g.Serves() }

// HasOwnRouters says whether the proxy reads bastide's file with the address lists and the closed paths.
func (g Edge) HasOwnRouters() bool {
	return g.Proxy != ProxyCilium && g.Traefik.providerArg("file") < 0
}

// firstToRetry is the first version of Traefik whose retry middleware is safe for all requests.
const firstToRetry = "v3.7.8"

// CanRetry reports whether the version of Traefik is recent enough for edge.traefik.retry.
func (t Traefik) CanRetry() bool { return !precedes(t.Version, firstToRetry) }

// providerArg returns the index of the user's first argument for a provider, or -1.
func (t Traefik) providerArg(provider string) int {
	return slices.IndexFunc(t.Args, func(arg string) bool {
		return strings.HasPrefix(strings.ToLower(arg)+".", "--providers."+provider+".")
	})
}

// validateProxy checks edge.ingress, the retries and the address lists of hosts, which only Traefik has.
func (s *source) validateProxy(g Edge) {
	needsTraefik := func(path, provider string) {
		if g.Proxy == ProxyCilium {
			s.refuse(path, "needs Traefik", "edge.proxy is cilium, which would ignore it", "remove one of the two")
		} else if i := g.Traefik.providerArg(provider); i >= 0 {
			s.refuse(indexed("edge.traefik.args", i), "would undo "+path, "bastide sets that provider up for it",
				"remove one of the two")
		}
	}
	if g.Ingress {
		needsTraefik("edge.ingress", "kubernetesingress")
	}
	if g.Ingress && g.Serves() && len(g.NamedHosts()) == 0 {
		s.refuse("edge.ingress", "has no host that an Ingress could take", "only HTTPRoutes can route a wildcard",
			"list the hosts of your Ingresses by name, or remove the line")
	}
	if g.Traefik.Retry {
		needsTraefik("edge.traefik.retry", "file")
	}
	if g.Traefik.Retry && !g.Traefik.CanRetry() {
		s.refuse("edge.traefik.retry", "needs Traefik "+firstToRetry+" or later",
			"earlier versions can fail on WebSockets with it", "write `version: "+Recommended(traefikField)+"` next to it")
	}
	for i, h := range g.Hosts {
		if h.CIDRs != nil {
			path := indexed("edge.hosts", i) + ".cidrs"
			needsTraefik(path, "file")
			s.validateHostRanges(path, h.CIDRs)
		}
	}
}

func (s *source) validateHostRanges(path string, ranges []Prefix) {
	if len(ranges) == 0 || len(ranges) > mostHostRanges {
		s.refuse(path, fmt.Sprintf("lists %d ranges", len(ranges)), fmt.Sprintf("a host takes 1 to %d", mostHostRanges),
			"list the addresses of its visitors, or remove the line to let everybody in")
		return
	}
	for i, r := range ranges {
		if !r.IsValid() || !r.Addr().Is4() {
			s.refuse(indexed(path, i), "is not a range of IPv4", "the edge has no other address, so this would admit nobody",
				"write one such as 198.51.100.7/32")
		}
	}
}
