// Package vault keeps the machine secrets bundle, which is the identity of a cluster. Only
// an explicit command creates or imports a bundle. It is encrypted, next to the
// environment file, and never overwritten. Admin credentials are signed from it offline,
// at any time.
package vault

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"regexp"
	"time"

	"filippo.io/age"
	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/generate/secrets"
	"go.yaml.in/yaml/v4"

	talosx509 "github.com/siderolabs/crypto/x509"
)

// maxBundle is the size limit of a bundle. A real one is under 16 KiB.
const maxBundle = 1 << 20

// maxSealed is the size limit of its encrypted form, which is a third larger, and of age
// identity files.
const maxSealed = 2 << 20

// Bundle is the machine secrets of one cluster. It prints without its content.
type Bundle struct {
	machine    *secrets.Bundle
	rotation   rotation
	identities []age.Identity // that decrypted it
	person     string         // their owner's name in people
	fellBack   bool
}

// BundleOptions are empty, except in tests: an RSA key takes a second, so most ask for another kind.
var BundleOptions []secrets.Option

// Generate creates a bundle for a Talos version such as v1.13.5. Its certificate
// authorities are valid for ten years.
func Generate(talosVersion string, now time.Time) (*Bundle, error) {
	return generateWith(talosVersion, now, BundleOptions...)
}

func generateWith(talosVersion string, now time.Time, options ...secrets.Option) (*Bundle, error) {
	contract, err := config.ParseContractFromVersion(talosVersion)
	if err != nil {
		return nil, fmt.Errorf("talos version %q: %w", talosVersion, err)
	}
	// The nodes' clocks may be behind, and an authority that is not valid yet would break
	// the first boot.
	made, err := secrets.NewBundle(secrets.NewFixedClock(now.Add(-time.Hour)), contract, options...)
	if err != nil {
		return nil, fmt.Errorf("generate machine secrets: %w", err)
	}
	return &Bundle{machine: made}, nil
}

// Parse reads a bundle from `talosctl gen secrets`, or from Talos's provider for OpenTofu. It refuses unknown and
// missing keys,
// keys that do not match their certificate, and expired authorities.
func Parse(data []byte, now time.Time) (*Bundle, error) {
	if len(data) > maxBundle {
		return nil, fmt.Errorf("it is larger than %d bytes, so it is no secrets bundle", maxBundle)
	}
	data, err := asTalosctl(data)
	if err != nil {
		return nil, err
	}
	decoder := yaml.NewDecoder(bytes.NewReader(data))
	decoder.KnownFields(true)
	var machine secrets.Bundle
	if err := decoder.Decode(&machine); err != nil {
		return nil, withoutValues(err)
	}
	machine.Clock = secrets.NewClock()
	b := &Bundle{machine: &machine}
	switch err := decoder.Decode(&b.rotation); {
	case errors.Is(err, io.EOF):
	case err != nil:
		return nil, errors.New("it holds more than one YAML document, and the second one is not that of a rotation")
	default:
		if err := b.rotation.validate(now); err != nil {
			return nil, err
		}
		if err := decoder.Decode(new(any)); !errors.Is(err, io.EOF) {
			return nil, errors.New("it holds too many YAML documents")
		}
	}
	if err := b.validate(now); err != nil {
		return nil, err
	}
	return b, nil
}

// unknownField finds the line and the key in a decoder's message.
var unknownField = regexp.MustCompile(`^line (\d+): field (\S+) not found`)

var atLine = regexp.MustCompile(`line (\d+)`)

// withoutValues removes values from a decoder's message, because anything in this file may
// be secret.
func withoutValues(err error) error {
	var typed *yaml.TypeError
	if errors.As(err, &typed) && len(typed.Errors) > 0 {
		if m := unknownField.FindStringSubmatch(fmt.Sprint(typed.Errors[0])); m != nil && len(m[2]) < 32 {
			return fmt.Errorf("line %s: a secrets bundle has no key %q there", m[1], m[2])
		}
	}
	if m := atLine.FindStringSubmatch(err.Error()); m != nil {
		return fmt.Errorf("line %s does not belong in a secrets bundle", m[1])
	}
	return errors.New("it is not the YAML of a secrets bundle")
}

// FromMachine wraps a bundle that was read from a control plane node.
func FromMachine(machine *secrets.Bundle) *Bundle { return &Bundle{machine: machine} }

// Machine is the bundle in the machinery library's form. It is secret.
func (b *Bundle) Machine() *secrets.Bundle { return b.machine }

// String, Format, MarshalText and MarshalYAML show only the fingerprint.
func (b *Bundle) String() string { return "secrets bundle " + b.Fingerprint() }

func (b *Bundle) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, b.String()) }

func (b *Bundle) MarshalText() ([]byte, error) { return []byte(b.String()), nil }

func (b *Bundle) MarshalYAML() (any, error) { return b.String(), nil }

func (b *Bundle) encode() ([]byte, error) {
	text, err := yaml.Dump(b.machine, yaml.WithV3Defaults())
	if err != nil {
		return nil, err
	}
	more, err := b.rotation.encode()
	return append(text, more...), err
}

// Fingerprint identifies the cluster: SHA-256 of the key identifier of its Talos
// certificate authority. A node's server certificate also has that identifier, so a
// handshake is enough to recognise the cluster: see FingerprintOfKey.
func (b *Bundle) Fingerprint() string {
	ca, err := b.entry(b.machine.Certs.OS, b.rotation.OS).GetCert()
	if err != nil {
		return "unreadable"
	}
	return FingerprintOfKey(ca.SubjectKeyId)
}

// FingerprintOfKey is the fingerprint of the cluster whose Talos certificate authority has
// this key identifier (the authority key identifier of its certificates).
func FingerprintOfKey(keyID []byte) string {
	if len(keyID) == 0 {
		return "unknown"
	}
	sum := sha256.Sum256(append([]byte("talos certificate authority "), keyID...))
	return "SHA256:" + base64.RawStdEncoding.EncodeToString(sum[:])
}

// Differences names the different parts of two bundles, such as "etcd certificate
// authority".
func Differences(a, b *Bundle) []string {
	var out []string
	differ := func(name, x, y string) {
		if x != y {
			out = append(out, name)
		}
	}
	x, y := a.machine, b.machine
	differ("cluster id", x.Cluster.ID, y.Cluster.ID)
	differ("cluster secret", x.Cluster.Secret, y.Cluster.Secret)
	differ("machine token", x.TrustdInfo.Token, y.TrustdInfo.Token)
	differ("bootstrap token", x.Secrets.BootstrapToken, y.Secrets.BootstrapToken)
	differ("secretbox key", x.Secrets.SecretboxEncryptionSecret, y.Secrets.SecretboxEncryptionSecret)
	differ("Talos certificate authority", publicKey(x.Certs.OS), publicKey(y.Certs.OS))
	differ("etcd certificate authority", publicKey(x.Certs.Etcd), publicKey(y.Certs.Etcd))
	differ("Kubernetes certificate authority", publicKey(x.Certs.K8s), publicKey(y.Certs.K8s))
	differ("aggregator certificate authority", publicKey(x.Certs.K8sAggregator), publicKey(y.Certs.K8sAggregator))
	differ("service account key", keyText(x.Certs.K8sServiceAccount), keyText(y.Certs.K8sServiceAccount))
	return out
}

func publicKey(ca *talosx509.PEMEncodedCertificateAndKey) string {
	if ca == nil {
		return ""
	}
	cert, err := ca.GetCert()
	if err != nil {
		return "unreadable"
	}
	return string(cert.RawSubjectPublicKeyInfo)
}

func keyText(k *talosx509.PEMEncodedKey) string {
	if k == nil {
		return ""
	}
	if block, _ := pem.Decode(k.Key); block != nil {
		return string(block.Bytes)
	}
	return string(k.Key)
}
