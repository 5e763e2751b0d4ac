package vault

// Unseal decrypts what File.Seal wrote, with the identity that opened the bundle.
func (b *Bundle) Unseal(sealed []byte) ([]byte, error) { return unseal(sealed, b.identities) }
