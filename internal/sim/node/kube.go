package node

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"github.com/siderolabs/crypto/x509"
	"github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"k8s.io/client-go/rest"

	"bastide/internal/sim/kube"
)

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// endpointDial connects to the cluster endpoint over the node's network.
func (n *node) endpointDial(ctx context.Context, _, _ string) (net.Conn, error) {
	u := n.config().K8sClusterConfig().ClusterEndpoint()
	return n.dial(ctx, "tcp", hostPort(u))
}

// ownDial connects to the node's own API server, or to the cluster endpoint if that is
// down, as KubePrism does on a control plane node. Workers have only the endpoint.
func (n *node) ownDial(ctx context.Context, network, address string) (net.Conn, error) {
	if n.isControlPlane() && n.apiserver.ready() {
		return n.loopbackDial(ctx, network, address)
	}
	return n.endpointDial(ctx, network, address)
}

func (n *node) loopbackDial(ctx context.Context, _, _ string) (net.Conn, error) {
	var d net.Dialer
	return d.DialContext(ctx, "tcp", netip.AddrPortFrom(n.loopback, uint16(n.apiPort())).String())
}

// ranges are the cluster's networks, by default Talos's.
func (n *node) ranges() config.K8sNetworkConfig {
	if c := n.config().K8sNetworkConfig(); c != nil {
		return c
	}
	return &v1alpha1.ClusterConfig{}
}

// bundled joins certificates to a file of authorities.
func bundled(all []*x509.PEMEncodedCertificate) []byte {
	var out []byte
	for _, c := range all {
		out = append(out, c.Crt...)
	}
	return out
}

// texts writes ranges in the form of flags and resources.
func texts(all []netip.Prefix) []string {
	out := make([]string, len(all))
	for i, p := range all {
		out[i] = p.String()
	}
	return out
}

func hostPort(u *url.URL) string {
	port := u.Port()
	if port == "" {
		port = "443"
	}
	return net.JoinHostPort(u.Hostname(), port)
}

// kubeConfig is a client's configuration for the cluster endpoint without an identity.
// Certificates have to be valid for the endpoint's name.
func (n *node) kubeConfig(dial dialFunc) *rest.Config {
	cfg := n.config()
	return &rest.Config{
		Host: cfg.K8sClusterConfig().ClusterEndpoint().String(), Dial: dial, QPS: 200, Burst: 400, WarningHandler: rest.NoWarnings{},
		TLSClientConfig: rest.TLSClientConfig{CAData: bundled(cfg.K8sAPIServerCAConfig().AcceptedCAs())}, UserAgent: "talos/" + n.version(),
		Proxy: http.ProxyURL(nil), // the proxy in this machine's environment is not the node's
	}
}

// adminClient is an administrator's client, with a certificate that a control plane node
// signs itself.
func (n *node) adminClient(dial dialFunc) (*kube.Client, error) {
	conf, err := n.adminConfig(dial)
	if err != nil {
		return nil, err
	}
	return kube.New(conf)
}

func (n *node) adminConfig(dial dialFunc) (*rest.Config, error) {
	pair, err := sign(n.config().K8sAPIServerCAConfig().IssuingCA(),
		x509.CommonName("talos:admin"), x509.Organization("system:masters"), validFor(day), exchange, clientUse)
	if err != nil {
		return nil, fmt.Errorf("signing the node's Kubernetes identity: %w", err)
	}
	conf := n.kubeConfig(dial)
	conf.CertData, conf.KeyData = pair.Crt, pair.Key
	return conf, nil
}

// apiPort is the port of the node's own API server.
func (n *node) apiPort() int { return n.config().K8sAPIServerConfig().APIPort() }

// untilDone repeats f after a simulated pause until it succeeds. It returns false if the
// context ends first.
func (n *node) untilDone(ctx context.Context, pause time.Duration, log string, f func(context.Context) error) bool {
	for {
		try, cancel := context.WithTimeout(ctx, 30*time.Second)
		err := f(try)
		cancel()
		if err == nil {
			return true
		}
		if ctx.Err() != nil {
			return false
		}
		n.logOf(log).add(err.Error())
		if n.pause(ctx, pause) != nil {
			return false
		}
	}
}
