package vault

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"filippo.io/age"
)

// Keyring is the part of a bundle that seals and opens backups. It has no certificate authority.
type Keyring struct {
	Present       DataKeys   `json:"present"`
	Retired       []DataKeys `json:"retired,omitempty"` // the oldest first
	Token         string     `json:"token"`             // the ID of the bootstrap token, which is no secret
	RetiredTokens []string   `json:"retiredTokens,omitempty"`
}

// KeyHolder is a bundle or a keyring.
type KeyHolder interface{ DataKeys() DataKeys }

// Keyring returns the bundle's keys for backups.
func (b *Bundle) Keyring() Keyring {
	return Keyring{b.DataKeys(), b.RetiredKeys(), b.TokenID(), b.RetiredTokens()}
}

// DataKeys are the keys that encrypt now.
func (k Keyring) DataKeys() DataKeys { return k.Present }

// Format keeps the keys out of all output.
func (Keyring) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, Mask) }

// Secrets are the keys, to mask them in output.
func (k Keyring) Secrets() (all []Secret) {
	for _, keys := range append(slices.Clone(k.Retired), k.Present) {
		all = append(all, NewSecret(keys.Secretbox), NewSecret(keys.AESCBC))
	}
	return slices.DeleteFunc(all, Secret.Empty)
}

func (k Keyring) identities() (all []age.Identity, err error) {
	for _, keys := range append(slices.Clone(k.Retired), k.Present) {
		key, err := keys.plainKey()
		if err != nil {
			return nil, err
		}
		quantum, err := keys.quantumKey()
		if err != nil {
			return nil, err
		}
		all = append(all, key, quantum)
	}
	return all, nil
}

// DecryptSnapshot decrypts a snapshot of this keyring's cluster, also one from before a rotation.
func (k Keyring) DecryptSnapshot(from io.Reader) (io.Reader, error) {
	identities, err := k.identities()
	if err != nil {
		return nil, err
	}
	plain, err := age.Decrypt(from, identities...)
	if errors.As(err, new(*age.NoIdentityMatchError)) {
		return nil, ErrOtherBundle
	}
	return plain, err
}

// WithoutPlugins returns recipients for a machine that has no plug-in of age. The keyring's own key takes the place
// of those that need one, so that their holders can decrypt through the bundle.
func (k Keyring) WithoutPlugins(recipients []string) []string {
	quantum := false
	native := slices.DeleteFunc(slices.Clone(recipients), func(text string) bool {
		_, notPlain := age.ParseX25519Recipient(text)
		_, notQuantum := age.ParseHybridRecipient(text)
		quantum = quantum || notQuantum == nil
		return notPlain != nil && notQuantum != nil
	})
	if len(native) == len(recipients) {
		return native
	}
	if key, err := k.Present.quantumKey(); err == nil && quantum {
		return append(native, key.Recipient().String())
	}
	if key, err := k.Present.plainKey(); err == nil {
		return append(native, key.Recipient().String())
	}
	return recipients
}
