package vault

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/config/generate/secrets"
	"go.yaml.in/yaml/v4"

	talosx509 "github.com/siderolabs/crypto/x509"

	"bastide/internal/outcome"
)

// Stage is how far a replacement of the certificate authorities is. Each stage is carried out on all nodes before
// the next one begins. All programs accept both authorities while the nodes differ.
type Stage string

const (
	Settled Stage = ""       // none is under way
	Accept  Stage = "accept" // nodes also accept the next authorities
	Issue   Stage = "issue"  // the next ones sign, and the old ones are still accepted
	// Renew ends the old ones on workers. Their kubelets get new identities while the API servers still accept
	// the old.
	Renew  Stage = "renew"
	Finish Stage = "finish" // the control plane forgets the old ones too
)

var stages = []Stage{Settled, Accept, Issue, Renew, Finish}

// rotation is the second document of a bundle while its authorities are replaced. It has those that do not sign now:
// the next ones at first, then the old ones. After a whole rotation it stays, for what is retired.
type rotation struct {
	Stage Stage                                  `yaml:"stage,omitempty"`
	OS    *talosx509.PEMEncodedCertificateAndKey `yaml:"os,omitempty"`
	K8s   *talosx509.PEMEncodedCertificateAndKey `yaml:"k8s,omitempty"`

	Whole      bool                                   `yaml:"whole,omitempty"`
	Aggregator *talosx509.PEMEncodedCertificateAndKey `yaml:"aggregator,omitempty"`
	Account    *talosx509.PEMEncodedKey               `yaml:"account,omitempty"`
	Etcd       *talosx509.PEMEncodedCertificateAndKey `yaml:"etcd,omitempty"`
	Data       *DataKeys                              `yaml:"data,omitempty"`
	Retired    retired                                `yaml:"retired,omitempty"`
}

// order is that of the rotation's stages.
func (r rotation) order() []Stage {
	if r.Whole {
		return wholeStages
	}
	return stages
}

func (r rotation) validate(now time.Time) error {
	if !slices.Contains(r.order(), r.Stage) || r.Stage == Settled && r.Retired.empty() {
		return fmt.Errorf("rotation.stage is %q, which this version does not know", r.Stage)
	}
	if err := r.validateWhole(now); err != nil || r.Stage != Accept && r.Stage != Issue && r.Stage != Renew {
		return err
	}
	if r.OS == nil || r.K8s == nil {
		return errors.New("rotation lacks a certificate authority")
	}
	for name, pair := range map[string]*talosx509.PEMEncodedCertificateAndKey{"os": r.OS, "k8s": r.K8s} {
		// An old one may have expired meanwhile, and can still be replaced.
		if err := checkAuthority(pair, now); err != nil && r.Stage == Accept {
			return fmt.Errorf("rotation.%s %w", name, err)
		}
	}
	return nil
}

// Stage says how far a replacement of the certificate authorities is.
func (b *Bundle) Stage() Stage { return b.rotation.Stage }

// Accepted are the certificates of the authorities that a node accepts besides those that sign; empty if there are none.
func (b *Bundle) Accepted(controlPlane bool) (os, k8s []byte) {
	if b.rotation.OS == nil || b.rotation.Stage == Renew && !controlPlane {
		return nil, nil
	}
	return b.rotation.OS.Crt, b.rotation.K8s.Crt
}

// Advance is the bundle of the next stage.
func (b *Bundle) Advance(talosVersion string, now time.Time) (*Bundle, error) {
	next := new(*b)
	machine := *b.machine
	certs := *b.machine.Certs
	order := b.rotation.order()
	machine.Certs = &certs
	machine.Secrets = new(*machine.Secrets)
	machine.Cluster = new(*machine.Cluster)
	machine.TrustdInfo = new(*machine.TrustdInfo)
	next.machine = &machine
	next.rotation.Stage = order[(slices.Index(order, b.rotation.Stage)+1)%len(order)]
	options := BundleOptions
	if !next.Whole() || next.Stage() != Accept { // it takes no key for tokens, and one of RSA costs seconds
		options = []secrets.Option{secrets.WithECDSAServiceAccountKey()}
	}
	made, err := generateWith(talosVersion, now, options...)
	if err != nil {
		return nil, err
	}
	if next.Whole() {
		next.enterWhole(made.machine)
	}
	switch next.rotation.Stage {
	case Settled, Renew, AcceptData, IssueData, FinishData:
	case Accept:
		next.rotation.OS, next.rotation.K8s = made.machine.Certs.OS, made.machine.Certs.K8s
	case Issue:
		certs.OS, next.rotation.OS = next.rotation.OS, certs.OS
		certs.K8s, next.rotation.K8s = next.rotation.K8s, certs.K8s
	case Finish:
		next.rotation.OS, next.rotation.K8s = nil, nil
	}
	return next, nil
}

// entry is the authority that signs the admin's certificates: one that every node accepts, whether or not it has
// changed yet.
func (b *Bundle) entry(signs, other *talosx509.PEMEncodedCertificateAndKey) *talosx509.PEMEncodedCertificateAndKey {
	if b.rotation.Stage == Issue {
		return other
	}
	return signs
}

// UsesRetiringAuthority reports whether the admin's certificates come from an authority that the nodes stop accepting
// at a later stage.
func (b *Bundle) UsesRetiringAuthority() bool {
	return b.rotation.Stage == Accept || b.rotation.Stage == Issue
}

// Signed says whether a server of the Talos API has its certificate from this bundle.
func (b *Bundle) Signed(leaf *x509.Certificate) bool {
	return signed(leaf, b.machine.Certs.OS) || signed(leaf, b.rotation.OS)
}

// Overdue says that such a certificate is of the old authority, at a stage when all should be of the new one.
func (b *Bundle) Overdue(leaf *x509.Certificate) bool {
	return b.rotation.Stage != Accept && b.rotation.Stage != Issue && !signed(leaf, b.machine.Certs.OS)
}

func signed(leaf *x509.Certificate, by *talosx509.PEMEncodedCertificateAndKey) bool {
	if by == nil {
		return false
	}
	ca, err := by.GetCert()
	return err == nil && leaf.CheckSignatureFrom(ca) == nil
}

// trusted are the certificates of all authorities that may have signed a server's certificate.
func trusted(signs, other *talosx509.PEMEncodedCertificateAndKey) []byte {
	if other == nil {
		return signs.Crt
	}
	return slices.Concat(bytes.TrimSpace(signs.Crt), []byte("\n"), other.Crt)
}

// Advance replaces the bundle in one step by that of the next stage, and proves before that it can be decrypted again.
// The first time, it keeps the old file under another name.
func (f File) Advance(from, to *Bundle) (aside string, err error) {
	plain, err := to.encode()
	if err != nil {
		return "", err
	}
	sealed, err := f.replacing(from).Seal(plain)
	if err != nil {
		return "", outcome.Refuse("the certificate authorities were not replaced", "", SealAdvice(err)).Because(err)
	}
	if _, err := unseal(sealed, from.identities); err != nil {
		return "", outcome.Refuse("the certificate authorities were not replaced", "the new secrets bundle could not be decrypted again: "+err.Error(),
			"make sure that secrets.recipients has your own age key; "+BothKeys)
	}
	if from.Stage() == Settled {
		return f.Restore(sealed, true)
	}
	if err := f.place(sealed, os.Rename); err != nil {
		return "", outcome.Fail("could not write the secrets bundle "+f.Path, "", "make sure that its directory is writable and has room").Because(err)
	}
	return "", nil
}

func (r rotation) encode() ([]byte, error) {
	if r.Stage == Settled && r.Retired.empty() {
		return nil, nil
	}
	text, err := yaml.Dump(r, yaml.WithV3Defaults())
	return append([]byte("---\n"), text...), err
}
