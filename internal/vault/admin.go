package vault

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"math/big"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/role"
	"go.yaml.in/yaml/v4"

	talosx509 "github.com/siderolabs/crypto/x509"

	"bastide/internal/outcome"
)

// clockSkew is how far the nodes' clocks may be behind.
const clockSkew = 10 * time.Minute

// TalosClient returns the admin's client certificate for the Talos API and the authority
// of the servers' certificates.
func (b *Bundle) TalosClient(now time.Time, lifetime time.Duration) (tls.Certificate, *x509.CertPool, error) {
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return tls.Certificate{}, nil, err
	}
	return b.client(b.machine.Certs.OS, b.rotation.OS,
		pkix.Name{CommonName: b.person, Organization: []string{string(role.Admin)}}, private, now, lifetime)
}

// KubernetesClient returns the admin's client certificate for the Kubernetes API and the
// authority of its server certificate.
func (b *Bundle) KubernetesClient(now time.Time, lifetime time.Duration) (tls.Certificate, *x509.CertPool, error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, nil, err
	}
	return b.client(b.machine.Certs.K8s, b.rotation.K8s,
		pkix.Name{CommonName: b.user(), Organization: []string{"system:masters"}}, private, now, lifetime)
}

// Talosconfig is talosctl's configuration as YAML. It is secret. Endpoints are control
// plane nodes; nodes are the default targets.
func (b *Bundle) Talosconfig(cluster string, endpoints, nodes []string, now time.Time, lifetime time.Duration) ([]byte, error) {
	crt, key, err := encodePair(b.TalosClient(now, lifetime))
	if err != nil {
		return nil, err
	}
	return pair{crt, key, base64.StdEncoding.EncodeToString(trusted(b.machine.Certs.OS, b.rotation.OS))}.talosconfig(
		cluster, endpoints, nodes)
}

func (p pair) talosconfig(cluster string, endpoints, nodes []string) ([]byte, error) {
	type m = map[string]any
	entry := m{"endpoints": endpoints, "ca": p.Authorities, "crt": p.Certificate, "key": p.Key}
	if len(nodes) > 0 {
		entry["nodes"] = nodes
	}
	return yaml.Marshal(m{"context": cluster, "contexts": m{cluster: entry}})
}

// Kubeconfig is kubectl's configuration as YAML. It is secret. The server is the cluster
// endpoint, such as https://172.16.0.3:6443.
func (b *Bundle) Kubeconfig(cluster, server string, now time.Time, lifetime time.Duration) ([]byte, error) {
	crt, key, err := encodePair(b.KubernetesClient(now, lifetime))
	if err != nil {
		return nil, err
	}
	return pair{crt, key, base64.StdEncoding.EncodeToString(trusted(b.machine.Certs.K8s, b.rotation.K8s))}.kubeconfig(
		cluster, server, b.user(), nil)
}

// user is the admin's name in Kubernetes.
func (b *Bundle) user() string { return cmp.Or(b.person, "admin") }

// kubeconfig asks for groups by impersonation: unlike a group in the certificate, that right can be taken away.
func (p pair) kubeconfig(cluster, server, name string, groups []string) ([]byte, error) {
	user := name + "@" + cluster
	type m = map[string]any
	login := m{"client-certificate-data": p.Certificate, "client-key-data": p.Key}
	if len(groups) > 0 {
		login["as"], login["as-groups"] = name, groups
	}
	return yaml.Marshal(m{
		"apiVersion": "v1", "kind": "Config", "current-context": user,
		"clusters": []m{{"name": cluster, "cluster": m{"server": server, "certificate-authority-data": p.Authorities}}},
		"contexts": []m{{"name": user, "context": m{"cluster": cluster, "namespace": "default", "user": user}}},
		"users":    []m{{"name": user, "user": login}},
	})
}

// client signs a client certificate. Client authentication has to be its only extended
// use, or Talos refuses it.
func (b *Bundle) client(signs, other *talosx509.PEMEncodedCertificateAndKey, subject pkix.Name, private crypto.Signer, now time.Time,
	lifetime time.Duration) (tls.Certificate, *x509.CertPool, error) {
	if lifetime <= 0 {
		return tls.Certificate{}, nil, outcome.Refuse("no credential was created", fmt.Sprintf("it would be valid for %s", lifetime),
			"give a time above 0, such as 24h")
	}
	ca := b.entry(signs, other)
	parent, err := ca.GetCert()
	if err != nil {
		return tls.Certificate{}, nil, fmt.Errorf("read certificate authority: %w", err)
	}
	parentKey, err := signer(ca.Key)
	if err != nil {
		return tls.Certificate{}, nil, fmt.Errorf("certificate authority key %w", err)
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return tls.Certificate{}, nil, err
	}
	notAfter := now.Add(lifetime)
	if notAfter.After(parent.NotAfter) {
		notAfter = parent.NotAfter
	}
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
		SerialNumber: serial, Subject: subject, NotBefore: now.Add(-clockSkew), NotAfter: notAfter,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}, parent, private.Public(), parentKey)
	if err != nil {
		return tls.Certificate{}, nil, fmt.Errorf("sign client certificate: %w", err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(trusted(signs, other))
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, pool, nil
}

// encodePair returns certificate and key as base64 of PEM, as both configurations need
// them.
func encodePair(cert tls.Certificate, _ *x509.CertPool, failed error) (crt, key string, err error) {
	if failed != nil {
		return "", "", failed
	}
	var keyBlock *pem.Block
	switch private := cert.PrivateKey.(type) {
	case *ecdsa.PrivateKey:
		der, err := x509.MarshalECPrivateKey(private)
		if err != nil {
			return "", "", err
		}
		keyBlock = &pem.Block{Type: talosx509.PEMTypeECPrivate, Bytes: der}
	default:
		der, err := x509.MarshalPKCS8PrivateKey(private)
		if err != nil {
			return "", "", err
		}
		// talosctl insists on this type for Ed25519 keys.
		keyBlock = &pem.Block{Type: talosx509.PEMTypeEd25519Private, Bytes: der}
	}
	crtPEM := pem.EncodeToMemory(&pem.Block{Type: talosx509.PEMTypeCertificate, Bytes: cert.Certificate[0]})
	return base64.StdEncoding.EncodeToString(crtPEM), base64.StdEncoding.EncodeToString(pem.EncodeToMemory(keyBlock)), nil
}
