package session

import (
	"encoding/base64"
	"errors"
	"fmt"
	"os"

	"bastide/internal/outcome"
	"bastide/internal/talos/snapshot"
)

// ownSnapshot refuses a snapshot whose Secrets the cluster could not read, and returns the version of its etcd.
func (s *Session) ownSnapshot(f *os.File, id string) (etcd string, err error) {
	bundle, err := s.Bundle()
	if err != nil {
		return "", err
	}
	secrets := bundle.Machine().Secrets
	box, first := base64.StdEncoding.DecodeString(secrets.SecretboxEncryptionSecret)
	cbc, second := base64.StdEncoding.DecodeString(secrets.AESCBCEncryptionSecret)
	origin, err := snapshot.OriginOf(f, snapshot.Keys{Secretbox: box, AESCBC: cbc})
	if err := errors.Join(first, second, err); err != nil {
		return "", fmt.Errorf("reading the snapshot %s: %w", id, err)
	}
	if origin.Foreign {
		return "", outcome.Refuse("the snapshot "+id+" is not of this cluster", "the key in "+s.Vault().Path+" opens none of its Secrets, so it is of another cluster with the same name",
			"choose another snapshot, or restore this one into a new estate with the secrets.age of its own cluster; nothing was changed")
	}
	return origin.Etcd, nil
}
