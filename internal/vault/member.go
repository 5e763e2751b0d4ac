package vault

import (
	"cmp"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/generate/secrets"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// StandIn is a bundle of no cluster, to render configurations that no node gets. It has no RSA key, which would take a
// second.
func StandIn(talosVersion string, now time.Time) (*Bundle, error) {
	contract, err := config.ParseContractFromVersion(talosVersion)
	if err != nil {
		return nil, fmt.Errorf("talos version %q: %w", talosVersion, err)
	}
	made, err := secrets.NewBundle(secrets.NewFixedClock(now), contract, secrets.WithECDSAServiceAccountKey())
	return &Bundle{machine: made}, err
}

// NeedsAdmin refuses something to the holder of credentials, and names the admins among some people.
func (c *Credentials) NeedsAdmin(what, why string, people []estate.Person) error {
	var admins []string
	for _, p := range people {
		if p.Admin() {
			admins = append(admins, p.Name)
		}
	}
	return outcome.Refuse(what, why+", and "+c.Name+" has "+cmp.Or(roleText(c.Role), "no role"),
		"ask an admin to run it: "+cmp.Or(strings.Join(admins, ", "), "the holder of a key in secrets.recipients"))
}

// Fingerprint is that of the bundle which issued the credentials.
func (c *Credentials) Fingerprint() string {
	if cert, _, err := c.talos.client(); err == nil {
		return FingerprintOfKey(cert.Leaf.AuthorityKeyId)
	}
	if authorities := c.talos.parsedAuthorities(); len(authorities) > 0 {
		return FingerprintOfKey(authorities[0].SubjectKeyId)
	}
	return "unreadable"
}

// Signed says whether an authority of the cluster's Talos signed a certificate.
func (c *Credentials) Signed(leaf *x509.Certificate) bool {
	return slices.ContainsFunc(c.talos.parsedAuthorities(), func(ca *x509.Certificate) bool {
		return leaf.CheckSignatureFrom(ca) == nil
	})
}

// AuthoritiesExpire is the Expires of the bundle which issued the credentials.
func (c *Credentials) AuthoritiesExpire() (replaceable, others time.Time) {
	for _, p := range []pair{c.talos, c.kubernetes} {
		if all := p.parsedAuthorities(); len(all) > 0 && (replaceable.IsZero() || all[0].NotAfter.Before(replaceable)) {
			replaceable = all[0].NotAfter
		}
	}
	return replaceable, c.othersExpire
}

// parsedAuthorities begin with the one that signs the servers' certificates.
func (p pair) parsedAuthorities() (out []*x509.Certificate) {
	text, _ := base64.StdEncoding.DecodeString(p.Authorities) // check has read it
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if ca, err := x509.ParseCertificate(block.Bytes); err == nil {
			out = append(out, ca)
		}
	}
	return out
}
