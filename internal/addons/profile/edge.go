package profile

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	edgeingress "bastide/internal/estate/ingress"
	"bastide/internal/estate/tenant"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// edgeValues are what the manifests of the edge can use.
type edgeValues struct {
	estate.Edge
	Public, Cilium bool
	Chosen         bool // only nodes with estate.EdgeLabel run the proxy
	Apart          bool // it stays off the nodes of tenants, because it can read all Secrets
	Avoids         bool // otherwise it takes them last
	Budget         bool // on a single node, a budget would stop each drain
	OnAllNodes     bool // a private estate's control plane runs it too; it has to move when that ends
	Class          string
	Routes         []edgeRoute
	Taints         []estate.Taint // of the edge's nodes
	Args           []string       // of Traefik
	Balancer       map[string]string
	Authorities    string // in base64

	WildcardGateways map[string][]estate.EdgeHost // their hosts by their names

	Rules, Warnings        []edgeingress.Validation
	Visible, LosesClass    string // see edgeingress
	Mutates                bool   // Kubernetes has MutatingAdmissionPolicy
	Routers, RoutersDigest string
	ClosedPaths            string // in JSON
}

// edgeRoute leads a host to its Service.
type edgeRoute struct {
	Host estate.EdgeHost
	estate.Backend
}

// EdgeAddressID is the ID of the edge's reserved address, or "".
func EdgeAddressID(e *estate.Estate, known plan.Known) string {
	o, _ := known.Get(blueprint.EdgeAddressStep(e))
	return o.CloudID
}

func edgeValuesOf(e *estate.Estate, f Facts) edgeValues {
	g := e.Edge
	v := edgeValues{Edge: g, Public: e.Public(), Cilium: g.Proxy == estate.ProxyCilium, Chosen: e.Public() ||
		len(g.Pools) > 0,
		Class: estate.EdgeNamespace, Args: traefikArgs(e), Balancer: balancerAnnotations(e, f),
		Authorities: base64.StdEncoding.EncodeToString([]byte(g.ACME.Authorities))}
	v.Rules = edgeingress.Validations(e)
	v.Warnings = edgeingress.WarningValidations()
	v.Visible = edgeingress.Visible
	v.LosesClass = edgeingress.LosesClass
	v.Mutates = tenant.Mutates(e)
	if len(f.ClosedPaths) > 0 {
		text, _ := json.Marshal(f.ClosedPaths) // they have only texts
		v.ClosedPaths = string(text)
	}
	v.Routers = ownRouters(g, f.ClosedPaths)
	v.RoutersDigest = fmt.Sprintf("%.6x", sha256.Sum256([]byte(v.Routers)))
	v.OnAllNodes = !v.Chosen && e.ControlPlane.Workloads
	v.Apart = e.ProxyApart()
	v.Avoids = e.Tenants != nil && !v.Public
	v.Budget = len(e.ProxyNodes()) > 1
	if v.Cilium {
		v.Class = "cilium"
	}
	v.WildcardGateways = map[string][]estate.EdgeHost{}
	for _, h := range g.Hosts {
		if b, ok := h.Backend(); ok {
			v.Routes = append(v.Routes, edgeRoute{h, b})
		}
		if h.IsWildcard() {
			v.WildcardGateways[h.Gateway()] = append(v.WildcardGateways[h.Gateway()], h)
		}
	}
	if g.OnControlPlane {
		v.Taints = []estate.Taint{{Key: "node-role.kubernetes.io/control-plane", Effect: "NoSchedule"}}
	}
	for _, p := range e.Pools {
		for _, t := range p.Taints {
			t.Value = ""
			if g.On(p.Name) && !slices.Contains(v.Taints, t) {
				v.Taints = append(v.Taints, t)
			}
		}
	}
	return v
}

// traefikArgs returns bastide's arguments for Traefik, followed by the user's. An argument that the user also sets
// is dropped from bastide's, because Traefik would otherwise join the values of a list that is given twice.
func traefikArgs(e *estate.Estate) []string {
	args := []string{
		"--global.checknewversion=false",
		"--log.level=INFO",
		"--ping.manualrouting=true",
		"--providers.kubernetesgateway=true",
		"--providers.kubernetesgateway.labelselector=app.kubernetes.io/part-of=" + estate.EdgeNamespace,
		// no other route reaches Traefik's own services
		"--providers.kubernetesgateway.crossprovidernamespaces=" + estate.EdgeNamespace,
	}
	for _, entry := range [][2]string{{"http", "80"}, {"https", "443"}} {
		point := "--entrypoints." + entry[0]
		args = append(args, point+".address=:"+entry[1], point+".transport.lifecycle.gracetimeout=20s")
		if !e.Public() { // pods have other addresses, so Traefik believes no header that they send to it
			args = append(args, point+".proxyprotocol.trustedips="+e.Network.CIDR.Masked().String())
		}
	}
	args = append(args, ingressArgs(e)...)
	if e.Edge.HasOwnRouters() {
		args = append(args, "--providers.file.directory="+routerFolder)
	}
	if e.Edge.Traefik.Retry {
		args = append(args, retryTimeouts...)
	}
	for _, own := range e.Edge.Traefik.Args {
		args = slices.DeleteFunc(args, func(arg string) bool { return argName(arg) == argName(own) })
	}
	for _, own := range e.Edge.Traefik.Args {
		args = append(args, strings.ReplaceAll(own, "$", "$$")) // Kubernetes would expand $(NAME)
	}
	if e.Edge.Traefik.Retry {
		return withRetry(args)
	}
	return args
}

// argName returns the name of an argument in lower case, because Traefik ignores the case.
func argName(arg string) string {
	name, _, _ := strings.Cut(arg, "=")
	return strings.ToLower(name)
}

// balancerAnnotations ask Scaleway's cloud controller for the edge's load balancer.
func balancerAnnotations(e *estate.Estate, f Facts) map[string]string {
	const prefix = "service.beta.kubernetes.io/scw-loadbalancer-"
	out := map[string]string{
		prefix + "ip-ids":                   cmp.Or(f.EdgeAddress, "known-when-it-exists"),
		prefix + "zone":                     e.Scaleway.Zones[0],
		prefix + "ip-mode":                  "Proxy", // pods take the same way as other clients
		prefix + "timeout-connect":          "2s",    // the default of 10m holds a client at a node that is gone
		prefix + "timeout-server":           "10m",
		prefix + "redispatch-attempt-count": "1",
	}
	if e.Edge.Proxy != estate.ProxyCilium { // Cilium could only demand the header from all clients of all Gateways
		out[prefix+"proxy-protocol-v2"] = "true"
		out[prefix+"health-check-from-service"] = "true" // a node fails it as soon as its proxy begins to stop
	}
	return out
}
