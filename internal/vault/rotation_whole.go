package vault

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/config/generate/secrets"

	talosx509 "github.com/siderolabs/crypto/x509"
)

// A whole rotation has two rounds. The first has the stages of the authorities, and replaces all that opens the APIs of
// Talos and Kubernetes: each of these secrets leads to a node's configuration, and so to the others. The secrets of the
// second round do not exist before the old bundle opens neither API.
const (
	AcceptData Stage = "accept-data" // etcd also accepts its next authority, and API servers can decrypt with the next key
	IssueData  Stage = "issue-data"  // the next ones sign and encrypt
	FinishData Stage = "finish-data" // the control plane forgets the old ones
)

var wholeStages = append(slices.Clip(stages), AcceptData, IssueData, FinishData)

// DataKeys encrypt Secrets in etcd. They are base64; a bundle has at least one.
type DataKeys struct {
	Secretbox string `yaml:"secretbox,omitempty" json:"secretbox,omitempty"`
	AESCBC    string `yaml:"aescbc,omitempty" json:"aescbc,omitempty"`
}

// retired is what a bundle remembers of earlier ones, for their snapshots. No node gets it.
type retired struct {
	Keys   []DataKeys `yaml:"keys,omitempty"`
	Tokens []string   `yaml:"tokens,omitempty"` // IDs of bootstrap tokens, which are no secret
}

func (r retired) empty() bool { return len(r.Keys)+len(r.Tokens) == 0 }

// Whole says that everything in the bundle is being replaced.
func (b *Bundle) Whole() bool { return b.rotation.Whole }

// Continues is the command under `bastide secrets` that finishes the present rotation.
func (b *Bundle) Continues() string {
	if b.Whole() {
		return "rotate"
	}
	return "rotate-ca"
}

// Begin is the first stage of replacing everything. Advance gives the others.
func (b *Bundle) Begin(talosVersion string, now time.Time) (*Bundle, error) {
	if b.Stage() != Settled {
		return nil, errors.New("another rotation is under way")
	}
	whole := *b
	whole.rotation.Whole = true
	return whole.Advance(talosVersion, now)
}

// enterWhole changes what only a whole rotation replaces. made has new secrets.
func (b *Bundle) enterWhole(made *secrets.Bundle) {
	m, r := b.machine, &b.rotation
	switch r.Stage {
	case Accept:
		r.Aggregator, r.Account = made.Certs.K8sAggregator, made.Certs.K8sServiceAccount
		b.replaceToken(made) // or the old one would get a certificate of the new authority
	case Issue:
		m.Certs.K8sAggregator, r.Aggregator = r.Aggregator, m.Certs.K8sAggregator
		m.Certs.K8sServiceAccount, r.Account = r.Account, m.Certs.K8sServiceAccount
	case Renew:
	case Finish:
		r.Aggregator = nil
	case AcceptData:
		r.Etcd, r.Data = made.Certs.Etcd, &DataKeys{Secretbox: made.Secrets.SecretboxEncryptionSecret}
		m.TrustdInfo.Token, m.Cluster.Secret = made.TrustdInfo.Token, made.Cluster.Secret
		b.replaceToken(made) // again: an old kubeconfig could read the one of the first round
	case IssueData:
		old := b.DataKeys()
		m.Certs.Etcd, r.Etcd = r.Etcd, m.Certs.Etcd
		m.Secrets.SecretboxEncryptionSecret, m.Secrets.AESCBCEncryptionSecret = r.Data.Secretbox, r.Data.AESCBC
		r.Account = nil
		r.Data = &old
		r.Retired.Keys = append(slices.Clip(r.Retired.Keys), old)
	case FinishData:
		r.Etcd, r.Data = nil, nil
		b.replaceToken(made) // once more: the last one may be in a snapshot that the old bundle opens
	case Settled:
		r.Whole = false
	}
}

func (b *Bundle) replaceToken(made *secrets.Bundle) {
	b.rotation.Retired.Tokens = append(slices.Clip(b.rotation.Retired.Tokens), b.TokenID())
	b.machine.Secrets.BootstrapToken = made.Secrets.BootstrapToken
}

// TokenID is the part of the bootstrap token that names its Secret.
func (b *Bundle) TokenID() string {
	id, _, _ := strings.Cut(b.machine.Secrets.BootstrapToken, ".")
	return id
}

// RetiredTokens are the IDs of earlier bootstrap tokens.
func (b *Bundle) RetiredTokens() []string { return slices.Clone(b.rotation.Retired.Tokens) }

// DataKeys are the keys that encrypt now.
func (b *Bundle) DataKeys() DataKeys {
	return DataKeys{b.machine.Secrets.SecretboxEncryptionSecret, b.machine.Secrets.AESCBCEncryptionSecret}
}

// OtherKeys are those with which API servers only decrypt now; empty unless the keys are being replaced.
func (b *Bundle) OtherKeys() DataKeys {
	if b.rotation.Data == nil {
		return DataKeys{}
	}
	return *b.rotation.Data
}

// RetiredKeys are those that encrypted earlier, the oldest first.
func (b *Bundle) RetiredKeys() []DataKeys { return slices.Clone(b.rotation.Retired.Keys) }

// Overlap is what a control plane node also accepts during a whole rotation. All parts may be empty.
type Overlap struct {
	Etcd, Aggregator []byte // certificates of authorities
	Account          []byte // the public key for tokens of service accounts
	// Accounts are both public keys. They are the same in all stages of the first round, also in the last one, which
	// accepts only the new key: a node that has them in a file needs a reboot for each change.
	Accounts []byte
}

// Overlap returns what control plane nodes also accept in the present stage.
func (b *Bundle) Overlap() (o Overlap, err error) {
	r := b.rotation
	if r.Etcd != nil {
		o.Etcd = r.Etcd.Crt
	}
	if r.Aggregator != nil {
		o.Aggregator = r.Aggregator.Crt
	}
	if r.Account == nil || r.Stage == AcceptData {
		return o, nil
	}
	var both [][]byte
	for _, private := range []*talosx509.PEMEncodedKey{r.Account, b.machine.Certs.K8sServiceAccount} {
		public, err := publicPEM(private.Key)
		if err != nil {
			return o, fmt.Errorf("the key for tokens of service accounts %w", err)
		}
		both = append(both, public)
	}
	if r.Stage != Finish {
		o.Account = both[0]
	}
	slices.SortFunc(both, bytes.Compare)
	o.Accounts = slices.Concat(both...)
	return o, nil
}

func publicPEM(private []byte) ([]byte, error) {
	key, err := signer(private)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	return pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}), err
}

// seed is the key from which passwords are derived. They change when the new key encrypts their Secrets.
func (b *Bundle) seed() *talosx509.PEMEncodedKey {
	if r := b.rotation; r.Account != nil && r.Stage != Accept {
		return r.Account
	}
	return b.machine.Certs.K8sServiceAccount
}

// validateWhole checks that a stage has exactly the parts that it needs.
func (r rotation) validateWhole(now time.Time) error {
	first := r.Whole && slices.Contains(stages, r.Stage)
	second := r.Stage == AcceptData || r.Stage == IssueData
	needsAccount := first || r.Stage == AcceptData
	needsAggregator := first && r.Stage != Finish
	if (r.Whole && r.Stage == Settled) || needsAccount != (r.Account != nil) || needsAggregator != (r.Aggregator != nil) ||
		second != (r.Etcd != nil) || second != (r.Data != nil) {
		return errors.New("rotation does not have the keys of its stage")
	}
	for name, pair := range map[string]*talosx509.PEMEncodedCertificateAndKey{"aggregator": r.Aggregator, "etcd": r.Etcd} {
		if pair != nil && (r.Stage == Accept || r.Stage == AcceptData) { // an old one may have expired meanwhile
			if err := checkAuthority(pair, now); err != nil {
				return fmt.Errorf("rotation.%s %w", name, err)
			}
		}
	}
	if r.Account != nil {
		if _, err := signer(r.Account.Key); err != nil {
			return fmt.Errorf("rotation.account %w", err)
		}
	}
	for _, keys := range r.otherKeys() {
		if keys == (DataKeys{}) || (keys.Secretbox != "" && checkBase64(keys.Secretbox, 32) != nil) {
			return errors.New("rotation has a key for Secrets that cannot be read")
		}
	}
	if slices.ContainsFunc(r.Retired.Tokens, func(id string) bool { return checkToken(id+".0000000000000000") != nil }) {
		return errors.New("rotation.retired.tokens has an item that is no ID of a token")
	}
	return nil
}

// otherKeys are all keys for Secrets that do not encrypt now.
func (r rotation) otherKeys() []DataKeys {
	if r.Data == nil {
		return r.Retired.Keys
	}
	return append(slices.Clip(r.Retired.Keys), *r.Data)
}
