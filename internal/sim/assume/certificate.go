package assume

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"slices"
	"sync"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/sim/kube"
)

// authority stands for every caBundle that a controller would inject.
var authority = sync.OnceValues(func() (tls.Certificate, error) {
	return issue(&x509.Certificate{Subject: pkix.Name{CommonName: "webhooks of the simulated region"}, IsCA: true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign}, nil)
})

// Authority is a certificate for the system's roots of an API server. That uses them for a webhook without
// a caBundle, so the region does not have to change the user's objects.
func Authority() ([]byte, error) {
	a, err := authority()
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.Leaf.Raw}), nil
}

// issue creates a key and its certificate. Without a signer, it signs itself.
func issue(template *x509.Certificate, signer *tls.Certificate) (tls.Certificate, error) {
	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return tls.Certificate{}, err
	}
	template.NotBefore = time.Now().Add(-time.Hour)
	template.NotAfter = time.Now().AddDate(10, 0, 0)
	if signer == nil {
		signer = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, signer.Leaf, public, signer.PrivateKey)
	if err != nil {
		return tls.Certificate{}, err
	}
	leaf, err := x509.ParseCertificate(der)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, err
}

// trusted is a certificate of the region's authority for a name or an address.
func trusted(host string) (tls.Certificate, error) {
	signer, err := authority()
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "webhook"}}
	if address := net.ParseIP(host); address != nil {
		template.IPAddresses = []net.IP{address}
	} else {
		template.DNSNames = []string{host}
	}
	return issue(template, &signer)
}

// certificate is the serving certificate of a webhook. If its callers have a caBundle, it is the webhook's own from a
// Secret. If a controller would inject the caBundle, the region's authority signs it. Otherwise it is self-signed, and
// the API server refuses it, as it would refuse the real webhook.
func (w *Webhook) certificate(ctx context.Context, c *kube.Client) (tls.Certificate, error) {
	host := w.service.Name + "." + w.service.Namespace + ".svc"
	template := &x509.Certificate{Subject: pkix.Name{CommonName: w.service.Name}, DNSNames: []string{host}}
	if slices.ContainsFunc(w.callers, func(by caller) bool { return len(by.caBundle) > 0 }) {
		secrets, err := kube.Items[core.Secret](ctx, c, "/api/v1/namespaces/"+w.service.Namespace+"/secrets")
		if own, ok := pairFor(host, secrets); ok || err != nil {
			return own, err
		}
	}
	for _, by := range w.callers {
		if by.trustsAll {
			continue
		}

		injected, err := w.injected(ctx, c, by)
		if err != nil {
			return tls.Certificate{}, err
		}
		if injected {
			return trusted(host)
		}
	}
	return issue(template, nil)
}

// injected says whether cert-manager, or a pod in the webhook's namespace, would write the caBundle.
func (w *Webhook) injected(ctx context.Context, c *kube.Client, by caller) (bool, error) {
	notes := by.meta.Annotations
	if notes["cert-manager.io/inject-ca-from"] != "" || notes["cert-manager.io/inject-ca-from-secret"] != "" {
		return true, nil
	}
	name, err := w.book.accountThatMay(ctx, c, w.service.Namespace,
		write{by.group, by.resource, by.meta.Name, changeVerbs})
	return name != "", err
}

// pairFor finds a certificate of a host, and its key, under any two keys of one Secret.
func pairFor(host string, secrets []core.Secret) (tls.Certificate, bool) {
	for _, s := range secrets {
		for _, certificate := range s.Data {
			for _, key := range s.Data {
				if pair, err := tls.X509KeyPair(certificate, key); err == nil && pair.Leaf.VerifyHostname(host) == nil {
					return pair, true
				}
			}
		}
	}
	return tls.Certificate{}, false
}
