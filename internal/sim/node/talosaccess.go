package node

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/siderolabs/crypto/x509"
	clientconfig "github.com/siderolabs/talos/pkg/machinery/client/config"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/intstr"

	"bastide/internal/sim/kube"
)

// Pods reach Talos's API by this Service if the configuration allows it.
const (
	talosService = "talos"
	talosAddress = talosService + ".default"
)

// How long the certificates for pods are valid, and how long before the end they are renewed.
const (
	podCertificate = 6 * time.Hour
	podRenewal     = time.Hour
)

// grantPeriod is the shortest time between two looks at what pods ask for.
const grantPeriod = 20 * time.Second

// grantAccess gives pods the certificates for Talos's API that they ask for, as Talos does.
func (n *node) grantAccess() {
	for n.pause(n.ctx, grantPeriod) == nil {
		var err error
		for err == nil && mayGrant(n) {
			err = keepGranting(n)
		}
		if err != nil && n.ctx.Err() == nil {
			n.logOf("controller-runtime").add("kubeaccess: " + err.Error())
		}
	}
}

func mayGrant(n *node) bool {
	return n.ctx.Err() == nil && n.config().K8sTalosAPIAccessConfig() != nil && n.apiserver.ready()
}

// keepGranting follows the cluster until an error, a change of the configuration, or the time to look for
// certificates that end soon.
func keepGranting(n *node) error {
	ctx, cancel := context.WithTimeout(n.ctx, podRenewal/4)
	defer cancel()

	n.mu.Lock()
	changed := n.changed
	n.mu.Unlock()
	c, err := n.adminClient(n.ownDial)
	if err != nil {
		return err
	}

	var news <-chan struct{}
	for mayGrant(n) {
		if err := n.grantAll(c); err != nil {
			return err
		}
		if news == nil {
			news = c.News(ctx, kube.Selection{Path: "/apis/talos.dev/v1alpha1/serviceaccounts"},
				kube.Selection{Path: "/api/v1/namespaces/default/services", Fields: "metadata.name=" + talosService},
				kube.Selection{Path: "/api/v1/secrets", Fields: "type=" + string(core.SecretTypeOpaque)})
		}

		_ = n.pause(ctx, grantPeriod) // the context's end is seen below
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
			return nil
		case <-news:
		}
	}
	return nil
}

func (n *node) grantAll(c *kube.Client) error {
	ctx, cancel := context.WithTimeout(n.ctx, 30*time.Second)
	defer cancel()

	service := &core.Service{ObjectMeta: metav1.ObjectMeta{Name: talosService, Labels: map[string]string{"provider": "talos.dev", "component": "apid"}},
		Spec: core.ServiceSpec{Ports: []core.ServicePort{{Name: "apid", Port: apiPort, TargetPort: intstr.FromInt32(apiPort)}}}}
	if _, err := c.Services("default").Get(ctx, talosService); isNotFound(err) {
		if _, err := c.Services("default").Create(ctx, service); ignore(err, apierrors.IsAlreadyExists) != nil {
			return err
		}
	}
	all, err := c.Anything().List(ctx, schema.GroupVersionKind{Group: "talos.dev", Version: "v1alpha1", Kind: "ServiceAccount"})
	if err != nil {
		return err
	}
	allowed := n.config().K8sTalosAPIAccessConfig()
	for i := range all {
		roles, _, _ := unstructured.NestedStringSlice(all[i].Object, "spec", "roles")
		may := slices.Contains(allowed.AllowedKubernetesNamespaces(), all[i].GetNamespace()) &&
			!slices.ContainsFunc(roles, func(r string) bool { return !slices.Contains(allowed.AllowedRoles(), r) })
		if !may { // Talos writes the reason into its status
			continue
		}
		if err := n.grant(ctx, c, &all[i], roles); err != nil {
			return err
		}
	}
	return nil
}

// grant writes the Secret of a service account, if it is missing or ends soon.
func (n *node) grant(ctx context.Context, c *kube.Client, to *unstructured.Unstructured, roles []string) error {
	ca := n.config().Machine().Security().IssuingCA()
	secrets := c.Secrets(to.GetNamespace())
	have, err := secrets.Get(ctx, to.GetName())
	if err != nil && !isNotFound(err) {
		return err
	}
	write := secrets.Create
	if missing := isNotFound(err); !missing {
		if !metav1.IsControlledBy(have, to) {
			return fmt.Errorf("secret %s/%s belongs to something else", to.GetNamespace(), to.GetName())
		}
		made, err := time.Parse(time.RFC3339, have.Annotations["simulated"])
		if err == nil && time.Since(made) < podCertificate-podRenewal && have.Annotations["authority"] == digest(ca.Crt) {
			return nil
		}
		write = secrets.Update
	}
	pair, err := sign(ca, x509.Organization(roles...), validFor(podCertificate), signing, clientUse)
	if err != nil {
		return err
	}
	config, err := clientconfig.NewConfig("default", []string{talosAddress}, ca.Crt, pair).Bytes()
	if err != nil {
		return err
	}
	owner := metav1.NewControllerRef(to, to.GroupVersionKind())
	_, err = write(ctx, &core.Secret{Data: map[string][]byte{"config": config}, ObjectMeta: metav1.ObjectMeta{
		Name:            to.GetName(),
		OwnerReferences: []metav1.OwnerReference{*owner}, Annotations: map[string]string{"simulated": time.Now().Format(time.RFC3339), "authority": digest(ca.Crt)}}})
	return ignore(err, apierrors.IsAlreadyExists)
}

// dialService connects a pod to a Service. Only that of Talos's API is played.
func (k *kubelet) dialService(p *core.Pod) func(ctx context.Context, address string) (net.Conn, error) {
	n := k.node
	return func(ctx context.Context, address string) (net.Conn, error) {
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		clusterDNS := p.Spec.DNSPolicy == core.DNSClusterFirstWithHostNet || p.Spec.DNSPolicy == core.DNSClusterFirst && !p.Spec.HostNetwork
		if host != talosAddress || n.config().K8sTalosAPIAccessConfig() == nil || !clusterDNS || !n.farm.runsDNS(n.config().Cluster().Token().ID()) {
			return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
		}
		last := fmt.Errorf("dial tcp %s: no endpoints", address)
		for _, a := range n.endpoints() {
			conn, err := n.dial(ctx, "tcp", net.JoinHostPort(a.String(), port))
			if err == nil {
				return conn, nil
			}
			last = err
		}
		return nil, last
	}
}
