package vault

import "errors"

// Decrypt decrypts what File.Seal wrote, with the identity that opened the bundle. A journal can be larger than a
// bundle.
func (b *Bundle) Decrypt(sealed []byte) ([]byte, error) {
	derived, _ := b.Keyring().identities() // see Keyring.WithoutPlugins
	return unsealAtMost(int64(len(sealed)), sealed, append(derived, b.identities...))
}

// ForOthers says that Unseal failed because the text is encrypted to other recipients.
func ForOthers(err error) bool { return errors.Is(err, errNoMatch) }
