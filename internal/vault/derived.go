package vault

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"

	//lint:ignore SA1019 bcrypt is made of it
	"golang.org/x/crypto/blowfish"
)

// Derived is a password that the bundle always gives again for the same purpose, so nobody has
// to store it. It comes from the key that signs tokens of service accounts: who has that key is
// an administrator anyway, and workers do not have it.
func (b *Bundle) Derived(purpose string) Secret {
	key, err := hkdf.Key(sha256.New, []byte(keyText(b.seed())), nil, "bastide: "+purpose, 16)
	if err != nil {
		panic(err) // only for a key of several kilobytes
	}
	return NewSecret(hex.EncodeToString(key))
}

// bcryptCost is the lowest that is allowed. A higher one protects passwords that can be guessed.
const bcryptCost = 4

var bcryptText = base64.NewEncoding("./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789").WithPadding(base64.NoPadding)

// Bcrypt is the bcrypt hash of a derived password, and the same each time. The library always
// draws a new salt, so two renderings would differ.
func Bcrypt(password Secret) string {
	digest := sha256.Sum256([]byte("salt " + password.Reveal()))
	return BcryptWith(password, [16]byte(digest[:16]), bcryptCost)
}

// BcryptWith is the bcrypt hash of a password with a given salt and cost.
func BcryptWith(password Secret, with [16]byte, cost int) string {
	salt := with[:]
	key := append([]byte(password.Reveal()), 0)
	c, err := blowfish.NewSaltedCipher(key, salt)
	if err != nil {
		panic(err) // only for an empty key
	}
	for range 1 << cost {
		blowfish.ExpandKey(key, c)
		blowfish.ExpandKey(salt, c)
	}
	hash := []byte("OrpheanBeholderScryDoubt")
	for at := 0; at < len(hash); at += blowfish.BlockSize {
		for range 64 {
			c.Encrypt(hash[at:], hash[at:])
		}
	}
	return fmt.Sprintf("$2a$%02d$%s%s", cost, bcryptText.EncodeToString(salt), bcryptText.EncodeToString(hash[:23]))
}
