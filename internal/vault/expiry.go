package vault

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"time"

	"go.yaml.in/yaml/v4"

	talosx509 "github.com/siderolabs/crypto/x509"
)

// Expires returns when the first of the authorities expires that sign for Talos and Kubernetes, and of those that only
// a whole rotation replaces.
func (b *Bundle) Expires() (replaceable, others time.Time) {
	c := b.machine.Certs
	return earliest(c.OS, c.K8s), earliest(c.Etcd, c.K8sAggregator)
}

func earliest(pairs ...*talosx509.PEMEncodedCertificateAndKey) (at time.Time) {
	for _, pair := range pairs {
		if ca, err := pair.GetCert(); err == nil && (at.IsZero() || ca.NotAfter.Before(at)) { // the bundle was validated when it was read
			at = ca.NotAfter
		}
	}
	return at
}

// Expiry returns when the first client certificate of this cluster in a kubeconfig or talosconfig
// expires. It is zero if the file has none, or only those with the default life of one day, which are meant to
// expire.
func (b *Bundle) Expiry(file []byte) time.Time {
	const day = 24 * time.Hour
	authorities := b.authorities()
	var first time.Time
	for _, cert := range ClientCertificates(file) {
		if cert.NotAfter.Sub(cert.NotBefore).Truncate(day) == day {
			continue
		}
		for _, ca := range authorities {
			if cert.CheckSignatureFrom(ca) == nil && (first.IsZero() || cert.NotAfter.Before(first)) {
				first = cert.NotAfter
			}
		}
	}
	return first
}

// ClientCertificates returns the readable client certificates of a kubeconfig or talosconfig.
func ClientCertificates(file []byte) (out []*x509.Certificate) {
	var content any
	if yaml.Unmarshal(file, &content) != nil {
		return nil
	}

	for _, text := range certificates(content) {
		raw, _ := base64.StdEncoding.DecodeString(text)
		block, _ := pem.Decode(raw)
		if block == nil {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err == nil && !cert.IsCA {
			out = append(out, cert)
		}
	}
	return out
}

func (b *Bundle) authorities() []*x509.Certificate {
	var out []*x509.Certificate
	for _, pair := range []*talosx509.PEMEncodedCertificateAndKey{b.machine.Certs.OS, b.machine.Certs.K8s, b.machine.Certs.K8sAggregator, b.machine.Certs.Etcd,
		b.rotation.OS, b.rotation.K8s} {
		if pair == nil {
			continue
		}
		if ca, err := pair.GetCert(); err == nil { // the bundle was validated when it was read
			out = append(out, ca)
		}
	}
	return out
}

// certificates finds the client certificates in a kubeconfig or talosconfig.
func certificates(content any) (out []string) {
	switch v := content.(type) {
	case map[string]any:
		for key, value := range v {
			if text, ok := value.(string); ok && (key == "client-certificate-data" || key == "crt") {
				out = append(out, text)
			}
			out = append(out, certificates(value)...)
		}
	case []any:
		for _, value := range v {
			out = append(out, certificates(value)...)
		}
	}
	return out
}
