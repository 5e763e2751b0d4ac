package vault

import (
	"bytes"
	"crypto/x509"
	"testing"
	"time"

	talosx509 "github.com/siderolabs/crypto/x509"
)

// A node believes the certificates of these authorities.
func believes(t *testing.T, b *Bundle, controlPlane bool, leaf *x509.Certificate, use x509.ExtKeyUsage) bool {
	t.Helper()
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(b.machine.Certs.OS.Crt)
	os, _ := b.Accepted(controlPlane)
	pool.AppendCertsFromPEM(os)
	_, err := leaf.Verify(x509.VerifyOptions{Roots: pool, KeyUsages: []x509.ExtKeyUsage{use}})
	return err == nil
}

// serves is the certificate of a node's Talos API.
func serves(t *testing.T, b *Bundle) *x509.Certificate {
	t.Helper()
	ca, err := talosx509.NewCertificateAuthorityFromCertificateAndKey(b.machine.Certs.OS)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := talosx509.NewKeyPair(ca, talosx509.CommonName("node"), talosx509.NotAfter(time.Now().Add(time.Hour)),
		talosx509.ExtKeyUsage([]x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}))
	if err != nil {
		t.Fatal(err)
	}
	return parsed(t, pair.Certificate.Certificate[0])
}

func parsed(t *testing.T, der []byte) *x509.Certificate {
	t.Helper()
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

// While the nodes change from one stage to the next, some have the one and some the other. The admin opens them all,
// and they believe each other.
func TestNobodyIsLockedOutWhileAuthoritiesAreReplaced(t *testing.T) {
	now := time.Now()
	first, err := Generate("v1.13.5", now)
	if err != nil {
		t.Fatal(err)
	}
	for have := first; ; {
		next, err := have.Advance("v1.13.5", now)
		if err != nil {
			t.Fatal(err)
		}
		text, err := next.encode()
		if err != nil {
			t.Fatal(err)
		}
		if next, err = Parse(text, now); err != nil { // as another machine reads it
			t.Fatalf("%s: %v", next.Stage(), err)
		}
		if next.Derived("a chart") != first.Derived("a chart") {
			t.Errorf("%s changes the passwords of charts", next.Stage())
		}
		admin, servers, err := next.TalosClient(now, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		for _, node := range []*Bundle{have, next} {
			for _, controlPlane := range []bool{true, false} {
				if !believes(t, node, controlPlane, parsed(t, admin.Certificate[0]), x509.ExtKeyUsageClientAuth) {
					t.Errorf("from %q to %q: a node of %q refuses the admin (control plane %t)", have.Stage(), next.Stage(), node.Stage(), controlPlane)
				}
				for _, other := range []*Bundle{have, next} {
					if !believes(t, node, controlPlane, serves(t, other), x509.ExtKeyUsageServerAuth) {
						t.Errorf("from %q to %q: a node of %q does not believe one of %q", have.Stage(), next.Stage(), node.Stage(), other.Stage())
					}
				}
			}
			leaf := serves(t, node)
			if next.Overdue(leaf) || next.Stage() == Renew && !next.Overdue(serves(t, first)) {
				t.Errorf("from %q to %q: the certificate of a node of %q is overdue, or an old one is not", have.Stage(), next.Stage(), node.Stage())
			}
			if _, err := leaf.Verify(x509.VerifyOptions{Roots: servers}); err != nil || !next.Signed(leaf) {
				t.Errorf("from %q to %q: the admin does not believe a node of %q: %v", have.Stage(), next.Stage(), node.Stage(), err)
			}
		}
		if have = next; have.Stage() == Settled {
			break
		}
		if have.Stage() != Finish && bytes.Equal(have.rotation.OS.Crt, have.machine.Certs.OS.Crt) {
			t.Errorf("%q has one authority twice", have.Stage())
		}
		if have.Stage() == Finish {
			old, _, err := first.TalosClient(now, time.Hour)
			if err != nil || believes(t, have, true, parsed(t, old.Certificate[0]), x509.ExtKeyUsageClientAuth) {
				t.Errorf("the old credentials still work: %v", err)
			}
			if d := Differences(first, have); len(d) != 2 {
				t.Errorf("it replaced %v", d)
			}
		}
	}
}
