package estate

import (
	"slices"
	"strings"

	semantic "k8s.io/apimachinery/pkg/util/version"
)

// Program is an add-on whose version a field of the file pins.
type Program struct {
	Field       string
	Recommended string // the field's default; raise team.SafeguardLevel with it, so that no older build downgrades
	Safe        string // the first version without a known vulnerability; empty if none is known
	Risk        string // what the vulnerabilities of older versions allow

	// version returns the estate's version, and whether the estate runs the program.
	version func(*Estate) (string, bool)
}

const (
	traefikField = "edge.traefik.version"
	ciliumField  = "addons.cilium.version"
)

// Programs is the table of safe versions. docs/develop/releases.md lists the advisories.
var Programs = []Program{
	{
		Field: ciliumField, Recommended: "1.20.6",
		version: func(e *Estate) (string, bool) { return e.Addons.Cilium.Version, e.Addons.Cilium.On() },
	},
	{
		Field: "addons.gateway.version", Recommended: "v1.7.1",
		version: func(e *Estate) (string, bool) { return e.Addons.Gateway.Version, e.Addons.Gateway.On() },
	},
	{
		Field: "addons.metricsServer.version", Recommended: "3.14.0",
		version: func(e *Estate) (string, bool) {
			return e.Addons.MetricsServer.Version, is(e.Addons.MetricsServer.Enabled)
		},
	},
	{
		Field: "addons.certManager.version", Recommended: "v1.21.4", Safe: "v1.21.4",
		Risk:    "an attacker on the network path, or a server that cert-manager calls, can use flaws in its libraries",
		version: func(e *Estate) (string, bool) { return e.Addons.CertManager.Version, e.Addons.CertManager.On() },
	},
	{
		Field: traefikField, Recommended: "v3.8.3", Safe: "v3.7.18",
		Risk:    "a visitor can get past routes and address lists",
		version: func(e *Estate) (string, bool) { return e.Edge.Traefik.Version, e.Edge.runsTraefik() },
	},
	{
		Field: "gitops.version", Recommended: "10.21.3", Safe: "10.20.13",
		Risk: "a user or a repository can attack Argo CD, which controls the whole cluster",
		version: func(e *Estate) (string, bool) {
			if e.GitOps == nil {
				return "", false
			}
			return e.GitOps.Version, true
		},
	},
}

// Recommended returns the recommended version for a field of Programs. It panics for any other field.
func Recommended(field string) string {
	i := slices.IndexFunc(Programs, func(p Program) bool { return p.Field == field })
	return Programs[i].Recommended
}

// VulnerableVersions returns the warnings about vulnerable versions that the file does not acknowledge.
func (e *Estate) VulnerableVersions() Problems {
	return slices.DeleteFunc(e.vulnerableVersions(), e.accepts)
}

// vulnerableVersions returns a warning for each program that the estate runs in a version before the safe one.
func (e *Estate) vulnerableVersions() (warnings Problems) {
	for _, p := range Programs {
		version, runs := p.version(e)
		if !runs || p.Safe == "" || !precedes(version, p.Safe) {
			continue
		}

		what := "is " + version + ", which has published vulnerabilities"
		warning := newWarning(about(p.Field, version), what, p.Risk, p.fix(e, version))
		warnings = append(warnings, warning)
	}
	return warnings
}

// fix returns the line to paste, and what else an upgrade from a version requires.
func (p Program) fix(e *Estate, from string) string {
	keys := strings.Split(p.Field, ".")
	line := "version: " + p.Recommended
	if p.Field == traefikField {
		line = "version: " + fittingTraefik(e)
	}
	if len(keys) > 2 {
		line = keys[1] + ": {" + line + "}"
	}

	hint := "write `" + line + "` under " + keys[0]
	if p.Field == traefikField && precedes(from, "v3.7.15") {
		hint += ", and set `appProtocol: https` on each Service port that an HTTPRoute reaches with HTTPS"
	}
	return hint
}

// precedes reports whether a version is valid and older than a release.
func precedes(version, release string) bool {
	v, err := semantic.ParseSemantic(version)
	return err == nil && v.LessThan(semantic.MustParseSemantic(release))
}

func (g Edge) runsTraefik() bool { return g.Serves() && g.Proxy == ProxyTraefik }

// untestedVersionWarnings warns of versions that might not work with the rest of the estate.
func (e *Estate) untestedVersionWarnings(warn func(path, what, why, hint string)) {
	if e.Edge.runsTraefik() {
		traefikVersionWarnings(e, warn)
	}
	if e.Addons.Cilium.On() {
		e.ciliumVersionWarnings(warn)
	}
}

// firstCiliumForNewKernels is the first release whose agent starts on Linux 7.2 and later, which Talos has from 1.15.
const firstCiliumForNewKernels = "1.20.2"

// ciliumVersionWarnings warns of a Kubernetes or a Talos that does not fit the file's Cilium.
func (e *Estate) ciliumVersionWarnings(warn func(path, what, why, hint string)) {
	cilium := e.Addons.Cilium.Version
	kubernetes := e.Kubernetes.Version

	path := about("kubernetes.version", kubernetes+"/cilium")
	switch {
	case minorOf(cilium) >= 20 && precedes(kubernetes, "1.33.0"):
		warn(path, kubernetes+" is older than Cilium "+cilium+" supports",
			"the pod network is not tested with it", "upgrade Kubernetes to 1.33 or later")
	case precedes(cilium, "1.21.0-0") && minorOf(kubernetes) > 36:
		warn(path, kubernetes+" is newer than Cilium "+cilium+" supports", "Cilium 1.20 is tested only up to Kubernetes 1.36",
			"try this version in another environment first, or wait for Cilium 1.21")
	}

	if talos, _ := MinorOf(e.Talos.Version); talos.Minor >= 15 && precedes(cilium, firstCiliumForNewKernels) {
		warn(about("addons.cilium.version", cilium+"/talos"), "is "+cilium+", which may not start on Talos "+e.Talos.Version,
			"Cilium 1.20.1 and several earlier releases exit on its kernel, and then no pod has a network",
			"write "+Recommended("addons.cilium.version")+", and apply that before you upgrade Talos")
	}
}
