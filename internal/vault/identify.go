package vault

import (
	"time"

	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Cluster identifies the cluster that a bundle was created for. No rotation changes it, and it reveals no secret.
func (b *Bundle) Cluster() string { return ShortDigest("cluster", b.machine.Cluster.ID) }

// ClusterOf returns the cluster of another encrypted bundle. It is empty if the age key that opened this bundle does
// not open that one.
func (b *Bundle) ClusterOf(sealed []byte) string {
	plain, err := unseal(sealed, b.identities)
	if err != nil {
		return ""
	}

	var other struct {
		Cluster struct {
			ID string `yaml:"id"`
		} `yaml:"cluster"`
	}
	if yaml.Unmarshal(plain, &other) != nil || other.Cluster.ID == "" {
		return ""
	}
	return ShortDigest("cluster", other.Cluster.ID)
}

// IsEncrypted reports whether age has written a file.
func IsEncrypted(file []byte) bool { return encrypted(file) }

// AdminsOf returns the digests of the age keys that open an encrypted bundle, or did so earlier. It needs no key. The
// header of format 1 lists none.
func AdminsOf(sealed []byte) (digests []string) {
	note := headerOf(sealed).note
	if note == nil {
		return nil
	}
	return append(adminRecords(note.Holders), note.Former...).AgeKeys()
}

// AgeKeys returns the digests of the age keys in a ledger.
func (l Ledger) AgeKeys() (digests []string) {
	for _, k := range l {
		if k.Use != SSHKey {
			digests = append(digests, k.Digest)
		}
	}
	return digests
}

// IsFor reports whether these keys open the bundle or, if there is none, would open a new one.
func (f File) IsFor(keys Keys) bool {
	identities, err := keys.identities()
	if err != nil {
		return false
	}

	exists, err := f.Exists()
	if err == nil && !exists {
		own := publicKeys(identities)
		return slices.ContainsFunc(f.Recipients, func(key string) bool { return own[strings.TrimSpace(key)] })
	}

	sealed, err := f.Sealed()
	if err == nil {
		_, err = unseal(sealed, identities)
	}
	return err == nil
}

// Created returns when the bundle was created, by the authority of etcd. It returns false if a rotation of all secrets
// may have replaced that authority.
func (b *Bundle) Created() (time.Time, bool) {
	authority, err := b.machine.Certs.Etcd.GetCert()
	if err != nil || b.Whole() || len(b.RetiredKeys()) > 0 {
		return time.Time{}, false
	}
	return authority.NotBefore, true
}
