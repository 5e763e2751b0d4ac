package estate

import (
	"slices"
	"strings"
)

// OlderTraefik is the default of the estates that the recommended version does not fit.
const OlderTraefik = "v3.7.23"

// againstNewerTraefik says why the estate cannot take Traefik 3.8 or later. It is empty if it can.
func againstNewerTraefik(e *Estate) string {
	// Each listener has TLS options of its own. If another router names its host, Traefik 3.8.3 resolves that conflict by
	// renaming the listener's router, and its routes no longer find it.
	hasList := func(h EdgeHost) bool { return len(h.CIDRs) > 0 }
	forProvider := func(arg string) bool { return strings.HasPrefix(strings.ToLower(arg), "--providers.") }

	switch kinds := e.Addons.Gateway; {
	case e.Edge.Ingress, slices.ContainsFunc(e.Edge.Hosts, hasList), slices.ContainsFunc(e.Edge.Traefik.Args, forProvider):
		return "3.8.3 serves no HTTPRoute of a host that also has cidrs, an Ingress or another provider's route"
	case kinds.Enabled != nil && !*kinds.Enabled, precedes(kinds.Version, "v1.7.0"):
		return "it needs the kinds of Gateway API 1.7"
	}
	return ""
}

// fittingTraefik is the version for a file that names none.
func fittingTraefik(e *Estate) string {
	if againstNewerTraefik(e) != "" {
		return OlderTraefik
	}
	return Recommended(traefikField)
}

func traefikVersionWarnings(e *Estate, warn func(path, what, why, hint string)) {
	version := e.Edge.Traefik.Version
	path := about(traefikField, version)
	hint := "write " + fittingTraefik(e) + ", or try this version in another environment first"

	switch why := againstNewerTraefik(e); {
	case why != "" && !precedes(version, "v3.8.0-0"):
		warn(path, "is "+version+", which may not fit this estate", why, hint)
	case !precedes(version, "v3.9.0-0"):
		warn(path, "is "+version+", and bastide was checked only up to Traefik 3.8",
			"the proxy may need other rights or a newer Gateway API, and may treat address lists differently", hint)
	}
}
