//go:build linux

package metal

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"time"

	"bastide/internal/sim/dns"
	"bastide/internal/sim/pod"
)

// outside is the nodes' internet: name servers that resolve every foreign name to one address, where the
// region answers as a container registry, as Scaleway's API or as Let's Encrypt. It has a certificate for each name,
// and the nodes trust its authority.
type outside struct {
	registry http.Handler
	cloud    http.Handler
	service  func(*http.Request) http.Handler
	acme     *letsEncrypt
	names    *dns.Server
	ca       tls.Certificate
}

func newOutside(opt Options) (*outside, error) {
	cloud, err := url.Parse(opt.Cloud)
	if err != nil {
		return nil, err
	}
	t := &x509.Certificate{Subject: pkix.Name{CommonName: "simulated internet"}, IsCA: true, KeyUsage: x509.KeyUsageCertSign, BasicConstraintsValid: true}
	ca, err := issue(t, nil)
	if err != nil {
		return nil, err
	}
	o := &outside{cloud: httputil.NewSingleHostReverseProxy(cloud), ca: *ca, names: opt.Names, service: opt.Service}
	o.acme = newLetsEncrypt(o, opt)
	images := newRegistry(opt.images(), o.authority())
	images.offers = offersIn(opt.Dir)
	o.registry = images
	return o, nil
}

func (o *outside) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var service http.Handler
	if o.service != nil {
		service = o.service(r)
	}
	switch {
	case service != nil:
		service.ServeHTTP(w, r)
	case r.Host == pod.Cloud:
		o.cloud.ServeHTTP(w, r)
	case isLetsEncrypt(r.Host):
		o.acme.ServeHTTP(w, r)
	default:
		o.registry.ServeHTTP(w, r)
	}
}

// authority is the certificate that nodes trust.
func (o *outside) authority() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: o.ca.Certificate[0]})
}

func (o *outside) certificate(name string) (*tls.Certificate, error) {
	return issue(&x509.Certificate{DNSNames: []string{name}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}, &o.ca)
}

func issue(t *x509.Certificate, by *tls.Certificate) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	t.SerialNumber, t.NotBefore, t.NotAfter = big.NewInt(time.Now().UnixNano()), time.Now().Add(-time.Hour), time.Now().AddDate(1, 0, 0)
	parent, signer := t, any(key)
	if by != nil {
		parent, signer = by.Leaf, by.PrivateKey
	}
	der, err := x509.CreateCertificate(rand.Reader, t, parent, key.Public(), signer)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(der)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, err
}

// serve opens the internet's addresses in a network.
func (o *outside) serve(l *lan) error {
	return l.ns.inside(func() error {
		for _, a := range internet {
			questions, err := net.ListenPacket("udp", a+":53")
			if err != nil {
				return err
			}
			l.also(questions)
			go o.answer(questions)
		}
		images, err := tls.Listen("tcp", internet[0]+":443", &tls.Config{GetCertificate: func(h *tls.ClientHelloInfo) (*tls.Certificate, error) {
			return o.certificate(h.ServerName)
		}})
		if err != nil {
			return err
		}
		l.also(images)
		go func() { _ = (&http.Server{Handler: o, ReadHeaderTimeout: 10 * time.Second}).Serve(images) }()
		return nil
	})
}
