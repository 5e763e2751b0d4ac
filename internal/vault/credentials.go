package vault

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/role"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Client gives credentials for both APIs. A bundle signs new ones. Credentials have one pair, and ignore the lifetime.
type Client interface {
	TalosClient(now time.Time, lifetime time.Duration) (tls.Certificate, *x509.CertPool, error)
	KubernetesClient(now time.Time, lifetime time.Duration) (tls.Certificate, *x509.CertPool, error)
	Talosconfig(cluster string, endpoints, nodes []string, now time.Time, lifetime time.Duration) ([]byte, error)
	Kubeconfig(cluster, server string, now time.Time, lifetime time.Duration) ([]byte, error)
}

var _, _ Client = (*Bundle)(nil), (*Credentials)(nil)

// CredentialsLifetime is how long a person's certificates are valid. Talos cannot revoke one, so it is short.
const CredentialsLifetime = 90 * 24 * time.Hour

// Credentials are what a person has instead of the bundle. They print without their keys.
type Credentials struct {
	Name    string
	Role    string   // reader or operator; empty with Groups
	Groups  []string // that the kubeconfig impersonates
	Expires time.Time
	Access  Access
	Token   Secret // of a pod's service account, which has no certificate for Kubernetes

	talos        pair // it has only the authorities, unless the file says `talos: true`
	kubernetes   pair
	othersExpire time.Time // the authorities of etcd and the aggregator
	issued       Issued    // set by Issue
}

// Access is what the door needs without Scaleway's API.
type Access struct {
	Bastion   netip.AddrPort `json:"bastion,omitzero"` // not valid in a public estate
	GatewayID string         `json:"gatewayId,omitempty"`
	HostKey   string         `json:"hostKey,omitempty"` // of the bastion, as in authorized_keys
	API       string         `json:"api"`               // such as https://172.16.0.3:6443
	PublicAPI netip.AddrPort `json:"publicApi,omitzero"`
	Nodes     []NodeAddress  `json:"nodes"`
}

// NodeAddress says where a node's Talos API is.
type NodeAddress struct {
	Name         string     `json:"name"`
	Address      netip.Addr `json:"address"`
	ControlPlane bool       `json:"controlPlane,omitempty"`
}

// pair is a client certificate with its key, and the authorities of the servers. All are base64 of PEM.
type pair struct {
	Certificate string `json:"certificate"`
	Key         string `json:"key"`
	Authorities string `json:"authorities"`
}

// Issue signs the credentials of a person who is no admin. They carry no right in Kubernetes: bindings of
// the person's own group give those.
func (b *Bundle) Issue(p estate.Person, access Access, now time.Time) (*Credentials, error) {
	return b.IssueFor(p, access, now, Term{Expires: now.Add(CredentialsLifetime)})
}

// IssueFor is Issue for a given term.
func (b *Bundle) IssueFor(p estate.Person, access Access, now time.Time, term Term) (*Credentials, error) {
	lifetime := term.Expires.Sub(now)
	kubernetesKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	c := &Credentials{Name: p.Name, Role: p.Role, Groups: p.Groups, Access: access, issued: IssuedFor(p, access)}
	_, c.othersExpire = b.Expires()
	c.talos.Authorities = base64.StdEncoding.EncodeToString(trusted(b.machine.Certs.OS, b.rotation.OS))
	c.kubernetes.Authorities = base64.StdEncoding.EncodeToString(trusted(b.machine.Certs.K8s, b.rotation.K8s))
	if p.ReadsTalos() {
		c.talos.Certificate, c.talos.Key, err = b.talosReader(p.Name, now, lifetime)
		if err != nil {
			return nil, err
		}
	}
	if c.kubernetes.Certificate, c.kubernetes.Key, err = encodePair(b.client(b.machine.Certs.K8s, b.rotation.K8s,
		pkix.Name{CommonName: p.Name, Organization: []string{p.Group()}}, kubernetesKey, now,
		lifetime)); err != nil {
		return nil, err
	}
	err = c.check()
	c.issued.Authorities = b.Issuer()
	c.issued.Expires = c.Expires
	c.issued.EarlierExpires = term.EarlierExpires
	return c, err
}

// talosReader signs a certificate with the role os:reader. Never sign one without a role: on Talos 1.13, apid then
// passes on the role that the caller names in its metadata, so it would be an admin's.
func (b *Bundle) talosReader(name string, now time.Time, lifetime time.Duration) (certificate, key string, err error) {
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return "", "", err
	}
	subject := pkix.Name{CommonName: name, Organization: []string{string(role.Reader)}}
	return encodePair(b.client(b.machine.Certs.OS, b.rotation.OS, subject, private, now, lifetime))
}

// pairs are those that have a certificate.
func (c *Credentials) pairs() []pair {
	if c.OfPod() {
		return []pair{c.talos}
	}
	if c.talos.Certificate == "" {
		return []pair{c.kubernetes}
	}
	return []pair{c.talos, c.kubernetes}
}

// check reads the certificates, and sets Expires.
func (c *Credentials) check() error {
	for _, p := range c.pairs() {
		cert, _, err := p.client()
		if err != nil {
			return err
		}
		if c.Expires.IsZero() || cert.Leaf.NotAfter.Before(c.Expires) {
			c.Expires = cert.Leaf.NotAfter
		}
	}
	return nil
}

func (p pair) client() (tls.Certificate, *x509.CertPool, error) {
	crt, err1 := base64.StdEncoding.DecodeString(p.Certificate)
	key, err2 := base64.StdEncoding.DecodeString(p.Key)
	authorities, err3 := base64.StdEncoding.DecodeString(p.Authorities)
	block, _ := pem.Decode(crt)
	pool := x509.NewCertPool()
	if errors.Join(err1, err2, err3) != nil || block == nil || !pool.AppendCertsFromPEM(authorities) {
		return tls.Certificate{}, nil, errors.New("a certificate is damaged")
	}
	leaf, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return tls.Certificate{}, nil, err
	}
	private, err := signer(key)
	if err != nil {
		return tls.Certificate{}, nil, fmt.Errorf("a key %w", err)
	}
	return tls.Certificate{Certificate: [][]byte{block.Bytes}, PrivateKey: private, Leaf: leaf}, pool, nil
}

func (c *Credentials) valid(now time.Time) error {
	if now.Before(c.Expires) {
		return nil
	}
	return outcome.Refuse("the credentials of "+c.Name+" cannot be used",
		"they expired on "+c.Expires.UTC().Format(time.DateOnly), askAdmin(c.Name))
}

// ReadsTalos says whether the credentials have a certificate with the role os:reader. Files of the first format
// always have a certificate, but after `talos: false` its role is one that Talos does not know.
func (c *Credentials) ReadsTalos() bool {
	cert, _, err := c.talos.client()
	return err == nil && (c.OfPod() || slices.Contains(cert.Leaf.Subject.Organization, string(role.Reader)))
}

// RequireTalos refuses a person who cannot use Talos's API, and says which line of the file changes that.
func (c *Credentials) RequireTalos() error {
	if c.ReadsTalos() {
		return nil
	}
	return outcome.Refuse(c.Name+" has no certificate for Talos",
		"Talos shows its readers the token with which nodes join, and that token leads to all Secrets",
		advice.Sayf("use kubectl or `%s`; or ask an admin to add `talos: true` to %s in people, "+
			"to run `%s`, and to commit %s/%s.age", advice.Bastide("status", advice.Env), c.Name, advice.Up(),
			PeopleFolder, c.Name))
}

// TalosClient returns the person's certificate for the Talos API, which has the role os:reader.
func (c *Credentials) TalosClient(now time.Time, _ time.Duration) (tls.Certificate, *x509.CertPool, error) {
	if err := cmp.Or(c.RequireTalos(), c.valid(now)); err != nil {
		return tls.Certificate{}, nil, err
	}
	return c.talos.client()
}

// KubernetesClient returns the person's certificate for the Kubernetes API. It does not impersonate Groups.
func (c *Credentials) KubernetesClient(now time.Time, _ time.Duration) (tls.Certificate, *x509.CertPool, error) {
	if err := c.valid(now); err != nil {
		return tls.Certificate{}, nil, err
	}
	if c.OfPod() {
		return c.kubernetes.anonymous()
	}
	return c.kubernetes.client()
}

// Talosconfig is talosctl's configuration as YAML. It is secret.
func (c *Credentials) Talosconfig(
	cluster string, endpoints, nodes []string, now time.Time, _ time.Duration,
) ([]byte, error) {
	if err := cmp.Or(c.RequireTalos(), c.valid(now)); err != nil {
		return nil, err
	}
	return c.talos.talosconfig(cluster, endpoints, nodes)
}

// Kubeconfig is kubectl's configuration as YAML. It is secret.
func (c *Credentials) Kubeconfig(cluster, server string, now time.Time, _ time.Duration) ([]byte, error) {
	if err := c.valid(now); err != nil {
		return nil, err
	}
	return c.kubernetes.kubeconfig(cluster, server, c.Name, c.Groups)
}

// Secrets are the private keys, to mask them in output.
func (c *Credentials) Secrets() []Secret {
	var keys []Secret
	if c.OfPod() {
		keys = append(keys, c.Token)
	}
	for _, p := range c.pairs() {
		keys = append(keys, NewSecret(p.Key))
	}
	return keys
}

// Format keeps the keys out of all output.
func (c Credentials) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte("credentials of " + c.Name)) }
