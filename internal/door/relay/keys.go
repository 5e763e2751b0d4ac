package relay

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net"
	"time"
)

// keysLife is long, because the keys open nothing but this door. macOS refuses a server's certificate of over 825 days.
const keysLife = 800 * 24 * time.Hour

// Keys are the certificates by which a relay and its client know each other. The cluster knows neither.
type Keys struct {
	text           keysText
	server, client tls.Certificate
}

// keysText is PEM. The authority's key is not kept.
type keysText struct {
	Authority string `json:"authority"`
	Server    string `json:"server"`
	ServerKey string `json:"serverKey"`
	Client    string `json:"client"`
	ClientKey string `json:"clientKey"`
}

// Client is the client's certificate, for Serve.
func (k *Keys) Client() []byte { return k.client.Certificate[0] }

func subject(estate string) pkix.Name { return pkix.Name{CommonName: "door to " + estate} }

// NewKeys creates keys with P-256, which the TLS libraries of all IDEs have.
func NewKeys(estate string, now time.Time) (*Keys, error) {
	authority := &x509.Certificate{Subject: pkix.Name{CommonName: "authority of the door to " + estate}, IsCA: true,
		BasicConstraintsValid: true,
		NotBefore:             now.Add(-time.Hour), NotAfter: now.Add(keysLife), KeyUsage: x509.KeyUsageCertSign}
	signer, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	der, err := x509.CreateCertificate(rand.Reader, authority, authority, signer.Public(), signer)
	if err != nil {
		return nil, err
	}
	if authority, err = x509.ParseCertificate(der); err != nil { // with the ID of its key
		return nil, err
	}
	issue := func(use x509.ExtKeyUsage) (certificate, key string, err error) {
		private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			return "", "", err
		}
		signed, signErr := x509.CreateCertificate(rand.Reader,
			&x509.Certificate{Subject: subject(estate), NotBefore: authority.NotBefore,
				NotAfter: authority.NotAfter, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{use},
				IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, DNSNames: []string{"localhost"}}, authority,
			private.Public(), signer)
		encoded, keyErr := x509.MarshalECPrivateKey(private)
		return encode("CERTIFICATE", signed), encode("EC PRIVATE KEY", encoded), errors.Join(signErr, keyErr)
	}
	text := keysText{Authority: encode("CERTIFICATE", der)}
	if text.Server, text.ServerKey, err = issue(x509.ExtKeyUsageServerAuth); err != nil {
		return nil, err
	}
	if text.Client, text.ClientKey, err = issue(x509.ExtKeyUsageClientAuth); err != nil {
		return nil, err
	}
	return text.parse()
}

func encode(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

func (t keysText) parse() (*Keys, error) {
	server, serverErr := tls.X509KeyPair([]byte(t.Server), []byte(t.ServerKey))
	client, clientErr := tls.X509KeyPair([]byte(t.Client), []byte(t.ClientKey))
	return &Keys{t, server, client}, errors.Join(serverErr, clientErr)
}
