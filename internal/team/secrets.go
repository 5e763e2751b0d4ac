package team

import (
	"cmp"
	"context"
	"slices"

	"bastide/internal/vault"
)

// Secrets identifies the secrets bundle that was applied last. With it, a command can tell the estate's own environment
// from another one with the same name, while all nodes are off.
type Secrets struct {
	Cluster string `json:"cluster"` // see vault.Bundle.Cluster
	// Files are the digests of that cluster's encrypted bundles, the newest last. Comparing them needs no age key.
	Files []string `json:"files"`
}

// mostBundles limits Files. A rotation adds up to eight.
const mostBundles = 64

// after returns the record that follows an earlier one. Either may be nil.
func (s *Secrets) after(earlier *Secrets) *Secrets {
	if s == nil || earlier == nil || s.Cluster != earlier.Cluster {
		return cmp.Or(s, earlier)
	}

	isRepeated := func(file string) bool { return slices.Contains(s.Files, file) }
	files := append(slices.DeleteFunc(slices.Clone(earlier.Files), isRepeated), s.Files...)
	return &Secrets{Cluster: s.Cluster, Files: files[max(0, len(files)-mostBundles):]}
}

// secrets returns what the bucket may record, or nil. A bundle that nothing confirms must not be recorded: it might be
// from the wrong environment, and would then shut out the right one.
func (t *Layer) secrets() *Secrets {
	if !t.OwnsEstate {
		return nil
	}

	sealed, err := t.User.Vault().Sealed()
	if err != nil { // the bundle was read a moment ago, and the earlier record stays
		return nil
	}
	return &Secrets{Cluster: t.bundle.Cluster(), Files: []string{vault.Digest(sealed)}}
}

// Owner reads which secrets the estate was given, and the digests of its age keys. Either is empty if the bucket does
// not remember it.
func (m *Memory) Owner(ctx context.Context) (secrets Secrets, ageKeys []string, err error) {
	have := m.read(ctx)
	if have.Secrets != nil {
		secrets = *have.Secrets
	}
	return secrets, have.Keys.AgeKeys(), have.unread
}
