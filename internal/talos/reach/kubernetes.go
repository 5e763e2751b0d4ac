package reach

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/netip"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan/blueprint"
)

// uninitialized is the taint of a node that a cloud controller has to see first.
const uninitialized = "node.cloudprovider.kubernetes.io/uninitialized"

// Kubernetes is the API behind the load balancer, for the admin of the secrets bundle.
func (c *Client) Kubernetes() (*kube.Client, error) { return c.KubernetesAt(c.At().Endpoint()) }

// KubernetesAt is the API at this URL.
func (c *Client) KubernetesAt(server string) (*kube.Client, error) {
	cert, pool, err := c.User().KubernetesClient(time.Now(), sessionLifetime)
	if err != nil {
		return nil, err
	}
	secure := &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS12,
		CurvePreferences: keyExchanges()}
	token := ""
	if c.Reader != nil && !c.Reader.Token.Empty() {
		token = c.Reader.Token.Reveal()
		secure.Certificates = nil
	}
	transport := &http.Transport{DialContext: c.Dial, TLSClientConfig: secure, ForceAttemptHTTP2: true}
	api, err := kube.New(server, kube.WithToken(transport, token), c.Limits.Call)
	if err != nil {
		return nil, err
	}

	if c.Reader != nil {
		api.AsReader()
	}
	return api, nil
}

func (c *Client) KubernetesNodes(ctx context.Context) ([]kube.Node, error) {
	k, err := c.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer k.Close()
	items, err := k.List[core.Node](ctx)
	if err != nil {
		return nil, err
	}
	var out []kube.Node
	for _, item := range items {
		n := kube.NodeOf(item)
		if c.Estate.Addons.CloudController.On() && n.Ready &&
			slices.ContainsFunc(item.Spec.Taints, func(t core.Taint) bool { return t.Key == uninitialized }) {
			n.Ready, n.Why = false, "it takes no pods until the cloud controller has found its server"
		}
		out = append(out, n)
	}
	return out, nil
}

// ServerVersion asks an API server for its version.
func ServerVersion(ctx context.Context, k *kube.Client) (string, error) {
	var v struct {
		GitVersion string `json:"gitVersion"`
	}
	err := k.Get(ctx, "/version", &v)
	return v.GitVersion, err
}

// ServerOf is the API server of one control plane node.
func (c *Client) ServerOf(n estate.Node) (*kube.Client, error) {
	return c.KubernetesAt("https://" + netip.AddrPortFrom(c.At().Nodes[n.Name], blueprint.APIPort).String())
}
