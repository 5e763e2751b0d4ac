package secrets

import (
	"os"
	"path/filepath"

	"bastide/internal/estate/gitignore"
	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// AgeKey describes a new age key, without its private half.
type AgeKey struct {
	Path        string `json:"path"`
	PublicKey   string `json:"publicKey"`
	PostQuantum bool   `json:"postQuantum"`
}

// Keygen writes a new age key into a new file. If postQuantum is nil, the key is of the estate's kind.
func Keygen(s *session.Session, path string, postQuantum *bool) (AgeKey, error) {
	if path == "-" || path == "" {
		return AgeKey{}, outcome.Refuse("the age key needs a file", "bastide does not print private keys", "name a new file")
	}
	if filepath.Ext(path) == ".age" {
		return AgeKey{}, outcome.Refuse(path+" cannot be the file of an age key",
			"files with that ending are encrypted, and belong in git", "name a file that ends in .key")
	}
	if _, err := os.Lstat(path); err == nil { // before git is told to ignore it
		return AgeKey{}, outcome.Refuse(path+" exists already", "it may be the only key to some secrets", "name another file")
	}
	if postQuantum == nil {
		fits, err := s.Vault().PostQuantum()
		if err != nil {
			return AgeKey{}, err
		}
		postQuantum = &fits
	}

	key, err := vault.NewAgeKey(*postQuantum)
	if err != nil {
		return AgeKey{}, err
	}
	if rule, inside := gitignore.RuleFor(s.Estate.Dir, path); inside {
		gitignore.Protect(s.Estate.Dir, s.Notice, rule)
	}
	if err := key.Create(path); err != nil {
		return AgeKey{}, outcome.Refuse("could not write the age key "+path, "",
			"name a new file in a folder that you can write to").Because(err)
	}
	return AgeKey{path, key.Recipient, *postQuantum}, nil
}
