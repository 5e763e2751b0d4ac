package backup

import (
	"encoding/base64"
	"errors"
	"fmt"

	"bastide/internal/session"
	"bastide/internal/talos/snapshot"
	"bastide/internal/vault"
)

// KeysOf gives the keys that open the Secrets in the estate's snapshots.
func KeysOf(s *session.Session) (snapshot.Keys, error) {
	keyring, err := s.Keyring()
	if err != nil {
		return snapshot.Keys{}, err
	}
	decode := func(k vault.DataKeys) snapshot.Keys {
		box, first := base64.StdEncoding.DecodeString(k.Secretbox)
		cbc, second := base64.StdEncoding.DecodeString(k.AESCBC)
		err = errors.Join(err, first, second)
		return snapshot.Keys{Secretbox: box, AESCBC: cbc}
	}
	keys := decode(keyring.Present)
	keys.Token = keyring.Token
	keys.RetiredTokens = keyring.RetiredTokens
	for _, old := range keyring.Retired {
		keys.Retired = append(keys.Retired, decode(old))
	}
	if err != nil {
		return keys, fmt.Errorf("reading the keys for Secrets in %s: %w", s.Vault().Path, err)
	}
	return keys, nil
}
