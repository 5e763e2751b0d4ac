package chart

import (
	"cmp"
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"slices"
	"text/template"
	"time"
)

// certificate is a certificate with its private key, both in PEM, as templates get it.
type certificate struct{ Cert, Key string }

// authority is a certificate authority that a template has created.
type authority struct {
	call    int
	keyless bool // the cluster has its certificate and not its key, so it can sign nothing new
	hidden  bool // no object has its certificate, so no program can ask for its signature
}

// forEver is the expiry of every certificate. The number of days that a chart asks for is ignored, because a
// rendering has to give the same certificate on every day.
var forEver = time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)

// renewal is how long before its end a certificate in the cluster is replaced.
const renewal = 30 * 24 * time.Hour

// request is the arguments of a function that makes a certificate.
type request struct {
	name       string
	ips, hosts []any
	authority  bool
	by         *certificate // nil if it signs itself
	key        string       // empty if it gets its own
}

// certificates returns replacements for the template functions of Helm that create keys and certificates.
func (d *randomFuncs) certificates() template.FuncMap {
	return template.FuncMap{
		"genPrivateKey": func(kind string) (string, error) {
			l := d.next()
			if usable(l.live[0]) {
				return d.record("key", l.live[0]), nil
			}
			key, err := l.privateKey(kind, 4096)
			return d.record("key", key), err
		},
		"genCA": func(name string, _ int) (certificate, error) { return d.issue(request{name: name, authority: true}) },
		"genCAWithKey": func(name string, _ int, key string) (certificate, error) {
			return d.issue(request{name: name, authority: true, key: key})
		},
		"genSelfSignedCert": func(name string, ips, hosts []any, _ int) (certificate, error) {
			return d.issue(request{name: name, ips: ips, hosts: hosts})
		},
		"genSelfSignedCertWithKey": func(name string, ips, hosts []any, _ int, key string) (certificate, error) {
			return d.issue(request{name: name, ips: ips, hosts: hosts, key: key})
		},
		"genSignedCert": func(name string, ips, hosts []any, _ int, by certificate) (certificate, error) {
			return d.issue(request{name: name, ips: ips, hosts: hosts, by: &by})
		},
		"genSignedCertWithKey": func(name string, ips, hosts []any, _ int, by certificate, key string) (certificate, error) {
			return d.issue(request{name: name, ips: ips, hosts: hosts, by: &by, key: key})
		},
		"buildCustomCert": buildCustomCert,
	}
}

// buildCustomCert replaces Helm's function of that name, because it has to return the type of certificate that the
// other replacements take.
func buildCustomCert(cert64, key64 string) (certificate, error) {
	cert, certErr := base64.StdEncoding.DecodeString(cert64)
	key, keyErr := base64.StdEncoding.DecodeString(key64)
	if certErr != nil || keyErr != nil {
		return certificate{}, errors.New("the certificate or its key is not base64")
	}
	_, certErr = parseCertificate(string(cert))
	_, keyErr = parseKey(string(key))
	return certificate{string(cert), string(key)}, cmp.Or(certErr, keyErr)
}

// issue answers a call that creates a certificate. It keeps the key that the cluster has, and also the cluster's
// certificate as long as its names, signature and expiry fit the request.
func (d *randomFuncs) issue(r request) (certificate, error) {
	want, err := r.template()
	if err != nil {
		return certificate{}, err
	}
	l := d.next()
	out := certificate{Key: r.key}
	if out.Key == "" && usable(l.live[1]) {
		out.Key = l.live[1]
	}
	have, _ := parseCertificate(l.live[0]) // nil if the cluster has none
	if have != nil && sameKey(blankKey, have) {
		have = nil
	}
	keyless := out.Key == "" && r.authority && have != nil && !slices.Contains(d.renew, len(d.calls))
	if out.Key == "" {
		made := l
		made.probe = l.probe || keyless // a key that signs nothing may be cheap
		if out.Key, err = made.privateKey("rsa", 2048); err != nil {
			return out, err
		}
	}
	key, err := parseKey(out.Key)
	if err != nil {
		return out, err
	}
	if have != nil && d.fits(have, want, r.by) && (keyless || sameKey(key, have)) {
		out.Cert = l.live[0]
	} else if keyless {
		d.renew = append(d.renew, len(d.calls))
		out.Cert = l.live[0]
	} else if out.Cert, err = d.sign(want, key, r.by); err != nil {
		return out, err
	}
	if r.authority {
		d.authorities[out.Cert] = authority{len(d.calls), keyless, !l.shown}
	}
	if r.key != "" {
		d.record("certificate", out.Cert)
	} else {
		d.record("certificate", out.Cert, out.Key)
	}
	return out, nil
}

func sameKey(key crypto.Signer, c *x509.Certificate) bool {
	public, can := key.Public().(interface{ Equal(crypto.PublicKey) bool })
	return can && public.Equal(c.PublicKey)
}

// fits says whether a certificate in the cluster has the names and the signature that the chart asks for.
func (d *randomFuncs) fits(have, want *x509.Certificate, by *certificate) bool {
	if have.Subject.CommonName != want.Subject.CommonName || !slices.Equal(have.DNSNames, want.DNSNames) ||
		!slices.EqualFunc(have.IPAddresses, want.IPAddresses, net.IP.Equal) || have.NotAfter.Before(d.now.Add(renewal)) {
		return false
	}
	if by == nil || d.authorities[by.Cert].hidden {
		return true
	}
	parent, err := parseCertificate(by.Cert)
	return err == nil && parent.CheckSignature(have.SignatureAlgorithm, have.RawTBSCertificate, have.Signature) == nil
}

// sign returns a certificate in PEM, signed by the authority by, or by its own key if by is nil. If the authority's
// key is lost, it marks the authority for renewal and returns a placeholder, because Fill then renders again.
func (d *randomFuncs) sign(c *x509.Certificate, key crypto.Signer, by *certificate) (string, error) {
	parent, signer := c, key
	if by != nil {
		if a := d.authorities[by.Cert]; a.keyless { // the chart is rendered again, with a new authority
			d.renew = append(d.renew, a.call)
			return by.Cert, nil
		}
		var err error
		if parent, err = parseCertificate(by.Cert); err != nil {
			return "", err
		}
		if signer, err = parseKey(by.Key); err != nil {
			return "", err
		}
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return "", err
	}
	number := sha256.Sum256(fmt.Append(public, c.Subject, c.DNSNames, c.IPAddresses))
	c.SerialNumber = new(big.Int).SetBytes(append([]byte{1}, number[:15]...))
	// Without a source of random numbers, each kind of key gives the same signature each time.
	der, err := x509.CreateCertificate(nil, c, parent, key.Public(), signer)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), err
}

// template returns the certificate as Helm would make it, except that its dates are fixed.
func (r request) template() (*x509.Certificate, error) {
	c := &x509.Certificate{
		Subject: pkix.Name{CommonName: r.name}, NotBefore: clock, NotAfter: forEver, IsCA: r.authority,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageKeyEncipherment | x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if r.authority {
		c.KeyUsage |= x509.KeyUsageCertSign
	}
	for _, value := range r.ips {
		text, _ := value.(string)
		ip := net.ParseIP(text)
		if ip == nil {
			return nil, fmt.Errorf("%v is not an IP address", value)
		}
		c.IPAddresses = append(c.IPAddresses, ip)
	}
	for _, value := range r.hosts {
		host, is := value.(string)
		if !is {
			return nil, fmt.Errorf("%v is not a DNS name", value)
		}
		c.DNSNames = append(c.DNSNames, host)
	}
	return c, nil
}
