package model

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	pki "github.com/siderolabs/crypto/x509"
	clientconfig "github.com/siderolabs/talos/pkg/machinery/client/config"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/sim/podprocess"
)

const (
	system      = "/kube-system/"
	maintainPod = system + "bastide-maintain"
)

// noteFirstRound stands for the round that up waits for. Two commands cannot run at once in this process.
func (c controllers) noteFirstRound() {
	lease := c.objects["leases"+maintainPod]
	if lease != nil && c.objects["deployments"+maintainPod] != nil && field(lease, "spec", "renewTime") == "" {
		c.patch(lease, `{"spec": {"renewTime": %q}}`, time.Now().UTC().Format(metav1.RFC3339Micro))
	}
}

// Pod is that of maintain, with the objects that the cluster had at one moment.
type Pod struct {
	objects map[string]item
	node    machineState
}

// Pod is nil without etcd or without the Deployment.
func (c *Cluster) Pod(ctx context.Context) (p *Pod) {
	_ = c.withEtcd(ctx, func(e *etcd) error {
		if e.objects["deployments"+maintainPod] != nil {
			p = &Pod{maps.Clone(e.objects), c.running(true)}
		}
		return nil
	})
	return p
}

// Settings are those that up has put into the pod's Secret.
func (p *Pod) Settings() string {
	files, _ := p.secret("scaleway-maintain", nil) // Mount reports the error
	return files["settings"]
}

// Mount writes each volume of the Deployment into a folder of its name. Its certificate is always new.
func (p *Pod) Mount(dir string) error {
	d, err := typed[apps.Deployment](p, "deployments"+maintainPod)
	if err != nil {
		return err
	}
	return podprocess.Folder(dir).Mount(d.Spec.Template.Spec.Volumes, podprocess.Sources{Secret: p.secret,
		ConfigMap: p.configMap, Token: func(*core.ServiceAccountTokenProjection) (string, error) { return "of-a-pod", nil }})
}

func typed[T apps.Deployment | core.Secret | core.ConfigMap](p *Pod, key string) (out T, err error) {
	if p.objects[key] == nil {
		return out, fmt.Errorf("the cluster lacks %s", key)
	}
	err = runtime.DefaultUnstructuredConverter.FromUnstructured(p.objects[key].Object, &out)
	return out, err
}

func (p *Pod) configMap(name string, _ *bool) (map[string]string, error) {
	if name == "kube-root-ca.crt" {
		return map[string]string{"ca.crt": string(p.node.config.K8sAPIServerCAConfig().IssuingCA().Crt)}, nil
	}
	m, err := typed[core.ConfigMap](p, "configmaps"+system+name)
	return m.Data, err
}

func (p *Pod) secret(name string, _ *bool) (map[string]string, error) {
	if account := p.objects["talos.dev/serviceaccounts"+system+name]; account != nil {
		config, err := p.talosconfig(account)
		return map[string]string{"config": string(config)}, err
	}
	s, err := typed[core.Secret](p, "secrets"+system+name)
	files := map[string]string{}
	for key, value := range s.Data {
		files[key] = string(value)
	}
	return files, err
}

func (p *Pod) talosconfig(account item) ([]byte, error) {
	roles, _, _ := unstructured.NestedStringSlice(account.Object, "spec", "roles")
	access := p.node.config.K8sTalosAPIAccessConfig()
	forbidden := func(role string) bool { return !slices.Contains(access.AllowedRoles(), role) }
	if access == nil || slices.ContainsFunc(roles, forbidden) {
		return nil, errors.New("the machine configuration does not give pods these roles")
	}
	issuer := p.node.config.Machine().Security().IssuingCA()
	authority, err := pki.NewCertificateAuthorityFromCertificateAndKey(issuer)
	if err != nil {
		return nil, err
	}
	pair, err := pki.NewKeyPair(authority, pki.Organization(roles...), pki.NotAfter(time.Now().Add(6*time.Hour)),
		pki.ExtKeyUsage([]x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}))
	if err != nil {
		return nil, err
	}
	return clientconfig.NewConfig("default", []string{"talos.default"}, issuer.Crt,
		pki.NewCertificateAndKeyFromKeyPair(pair)).Bytes()
}
