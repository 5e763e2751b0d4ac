package estate

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"regexp"
	"slices"
	"strconv"
)

// The names of the edge in the cluster.
const (
	EdgeName             = "edge"              // of the add-on, its Gateway and its proxy
	EdgeCertificatesName = "edge-certificates" // of the add-on with the issuer and the certificates
	EdgeNamespace        = "bastide-edge"
	EdgeLabel            = "bastide/edge" // "true" on the nodes that run the proxy
)

// The proxies of the edge.
const (
	ProxyTraefik = "traefik"
	ProxyCilium  = "cilium"
)

// How bastide's own requests tell the edge's answers from those of an application.
const (
	EdgeUserAgent = "bastide-verify"
	EdgeHeader    = "Bastide-Edge" // of an answer; it has one of the next values
	EdgeNoRoute   = "no-route"
	EdgeClosed    = "closed"
	EdgeStandIn   = "stand-in" // of a simulated node
	NoHealthPath  = "none"     // as a host's healthPath: send no request
)

// On says whether the nodes of a pool (or ControlPlanePool) are in the edge. In a public estate, they are open to
// everybody.
func (g Edge) On(pool string) bool {
	return slices.Contains(g.Pools, pool) || (pool == ControlPlanePool && g.OnControlPlane)
}

// Serves says whether the estate serves hosts, and so has the add-on edge.
func (g Edge) Serves() bool { return len(g.Hosts) > 0 }

// nodeLabels returns the labels of a node, with EdgeLabel added if the node is in the edge. An estate without hosts
// adds no label, so that its nodes stay as they are.
func (g Edge) nodeLabels(n Node) map[string]string {
	if !g.Serves() || !g.On(n.Pool) {
		return n.Labels
	}
	labels := map[string]string{}
	maps.Copy(labels, n.Labels)
	labels[EdgeLabel] = "true"
	return labels
}

// ProxyPods returns the namespace and the label selector of the proxy's pods. A node of the edge serves while such
// a pod is ready on it.
func (g Edge) ProxyPods() (namespace, selector string) {
	if g.Proxy == ProxyCilium {
		return "kube-system", "k8s-app=cilium-envoy"
	}
	return EdgeNamespace, "app.kubernetes.io/name=traefik"
}

// CiliumGateways says whether Cilium serves Gateways.
func (e *Estate) CiliumGateways() bool { return e.Addons.Gateway.On() && !e.Addons.Gateway.KindsOnly }

// Issuer is the name of the edge's ClusterIssuer. Each server has its own, because cert-manager replaces a
// certificate only if that name changes.
func (a ACME) Issuer() string {
	if a.Server == "https://acme-v02.api.letsencrypt.org/directory" {
		return EdgeNamespace
	}
	sum := sha256.Sum256([]byte(a.Server))
	return EdgeNamespace + "-" + hex.EncodeToString(sum[:4])
}

// Backend is the Service of a host.
type Backend struct {
	Namespace, Name string
	Port            int
}

var backendText = regexp.MustCompile(
	`^([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)/([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?):([1-9][0-9]{0,4})$`)

// Backend reads the field service. ok is false if it is empty or wrong.
func (h EdgeHost) Backend() (b Backend, ok bool) {
	parts := backendText.FindStringSubmatch(h.Service)
	if parts == nil {
		return Backend{}, false
	}
	port, err := strconv.ParseUint(parts[3], 10, 16)
	return Backend{parts[1], parts[2], int(port)}, err == nil
}

// RouteNamespace returns the only namespace whose routes may take the host. If it is empty, every namespace may
// that is not a tenant's.
func (h EdgeHost) RouteNamespace() string {
	if b, ok := h.Backend(); ok {
		return b.Namespace
	}
	return h.Namespace
}

// switchOnForHosts switches on the add-ons and the reserved address that edge.hosts needs, unless the file sets
// them itself.
func (e *Estate) switchOnForHosts() {
	if !e.Edge.Serves() {
		return
	}
	a := &e.Addons
	if a.Gateway.Enabled == nil {
		a.Gateway.Enabled = new(true)
		a.Gateway.KindsOnly = e.Edge.Proxy != ProxyCilium
	}
	if a.CertManager.Enabled == nil {
		a.CertManager.Enabled = new(true)
	}
	if e.Public() {
		return
	}
	if a.CloudController.Enabled == nil {
		a.CloudController.Enabled = new(true)
	}
	if e.Network.EdgeAddress == "" {
		e.Network.EdgeAddress = "reserved"
	}
}
