package team

import (
	"context"

	"bastide/internal/vault"
)

// Secrets identifies the secrets bundle that was applied last. With it, a command can tell the estate's own environment
// from another one with the same name, while all nodes are off.
type Secrets struct {
	Cluster string `json:"cluster"` // see vault.Bundle.Cluster
	File    string `json:"file"`    // the digest of the encrypted file, which needs no age key to compare
}

func (t *Layer) secrets() *Secrets {
	sealed, err := t.User.Vault().Sealed()
	if err != nil { // the bundle was read a moment ago, and the earlier record stays
		return nil
	}
	return &Secrets{Cluster: t.bundle.Cluster(), File: vault.Digest(sealed)}
}

// Owner reads which secrets the estate was given, and the digests of its age keys. Either is empty if the bucket does
// not remember it, or cannot be read.
func (m *Memory) Owner(ctx context.Context) (secrets Secrets, ageKeys []string) {
	have := m.read(ctx)
	if have.Secrets != nil {
		secrets = *have.Secrets
	}
	return secrets, have.Keys.AgeKeys()
}
