package vault

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"filippo.io/age"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// AgeKey is a new age identity and its public key.
type AgeKey struct {
	Identity  Secret
	Recipient string
}

// NewAgeKey generates a classic or a post-quantum key.
func NewAgeKey(postQuantum bool) (AgeKey, error) {
	if postQuantum {
		key, err := age.GenerateHybridIdentity()
		if err != nil {
			return AgeKey{}, err
		}
		return AgeKey{NewSecret(key.String()), key.Recipient().String()}, nil
	}
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return AgeKey{}, err
	}
	return AgeKey{NewSecret(key.String()), key.Recipient().String()}, nil
}

// Create writes the key into a new identity file, which age reads too.
func (k AgeKey) Create(path string) error {
	return Create(path, fmt.Appendf(nil, "# public key: %s\n%s\n", k.Recipient, k.Identity.Reveal()), 0o600)
}

// PostQuantum says whether a further recipient has to be post-quantum. The bundle decides, because the estate file may
// already list a key of the wrong kind. Without a bundle, the file's recipients decide.
func (f File) PostQuantum() (bool, error) {
	if _, err := os.Lstat(f.Path); !errors.Is(err, fs.ErrNotExist) {
		sealed, err := f.Sealed()
		return headerOf(sealed).postQuantum, err
	}
	some := slices.ContainsFunc(f.Recipients, estate.PostQuantum)
	if some && slices.ContainsFunc(f.Recipients, estate.Classic) {
		return false, outcome.Refuse("cannot tell which kind of age key fits",
			"the estate file has post-quantum and classic keys, and there is no "+FileName+" yet",
			"remove the keys that you want to replace, and run the command again")
	}
	return some, nil
}
