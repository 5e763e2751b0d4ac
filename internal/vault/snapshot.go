package vault

import (
	"cmp"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"strings"

	"filippo.io/age"

	"bastide/internal/estate"
)

// SnapshotKey is the age key with which the cluster encrypts etcd's snapshots. It comes from the key
// that encrypts Secrets inside etcd: without that one a snapshot is worth little, and who has it can read
// the snapshot's content anyway. So one public key stands for everybody who can decrypt the bundle.
func (b *Bundle) SnapshotKey() (*age.X25519Identity, error) { return b.DataKeys().plainKey() }

func (k DataKeys) plainKey() (*age.X25519Identity, error) {
	text, err := k.snapshotKey("age-secret-key-")
	if err != nil {
		return nil, err
	}
	return age.ParseX25519Identity(text)
}

// quantumKey is the same for recipients with post-quantum keys, which age does not mix with others.
func (k DataKeys) quantumKey() (*age.HybridIdentity, error) {
	text, err := k.snapshotKey("age-secret-key-pq-")
	if err != nil {
		return nil, err
	}
	return age.ParseHybridIdentity(text)
}

func (k DataKeys) snapshotKey(kind string) (string, error) {
	secret := cmp.Or(k.Secretbox, k.AESCBC)
	if secret == "" { // then everybody would know the key
		return "", errors.New("the secrets bundle has no key that encrypts Secrets in etcd")
	}
	key, err := hkdf.Key(sha256.New, []byte(secret), nil, "bastide: snapshots of etcd, "+kind, 32)
	return strings.ToUpper(bech32(kind, key)), err
}

// EncryptSnapshot encrypts what is written to it for the bundle and for the file's recipients, who can
// decrypt it with age alone.
func (f File) EncryptSnapshot(b KeyHolder, to io.Writer) (io.WriteCloser, error) {
	recipients, err := f.withoutLeavers().present("its keys open this snapshot only through the secrets bundle")
	if err != nil {
		return nil, err
	}
	if len(f.Recipients) == 0 {
		return nil, errors.New("there are no recipients")
	}
	quantum := slices.ContainsFunc(f.Recipients, estate.PostQuantum)
	if len(recipients) > 0 { // all keys of an old file may have left
		if quantum, err = postQuantum(recipients[0]); err != nil {
			return nil, err
		}
	}
	var own age.Recipient
	if quantum {
		key, err := b.DataKeys().quantumKey()
		if err != nil {
			return nil, err
		}
		own = key.Recipient()
	} else {
		key, err := b.DataKeys().plainKey()
		if err != nil {
			return nil, err
		}
		own = key.Recipient()
	}
	return age.Encrypt(to, append(recipients, own)...)
}

// DecryptSnapshot decrypts a snapshot of this bundle's cluster, also one from before a rotation.
func (b *Bundle) DecryptSnapshot(from io.Reader) (io.Reader, error) {
	return b.Keyring().DecryptSnapshot(from)
}

// ErrOtherBundle means that a snapshot is of a cluster with other secrets.
var ErrOtherBundle = errors.New("it is encrypted for another secrets bundle")

// bech32 is the text form of age's keys (BIP 173): five bits a letter, and a checksum.
func bech32(prefix string, data []byte) string {
	const letters = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
	sum := uint32(1)
	add := func(v byte) {
		top := sum >> 25
		sum = sum&0x1ffffff<<5 ^ uint32(v)
		for i, g := range []uint32{0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3} {
			if top>>i&1 == 1 {
				sum ^= g
			}
		}
	}
	for _, c := range []byte(prefix) {
		add(c >> 5)
	}
	add(0)
	for _, c := range []byte(prefix) {
		add(c & 31)
	}
	out := []byte(prefix + "1")
	write := func(v byte) {
		add(v)
		out = append(out, letters[v])
	}
	held, bits := uint32(0), 0
	for _, b := range data {
		held, bits = held<<8|uint32(b), bits+8
		for ; bits >= 5; bits -= 5 {
			write(byte(held >> (bits - 5) & 31))
		}
	}
	if bits > 0 {
		write(byte(held << (5 - bits) & 31))
	}
	for range 6 {
		add(0)
	}
	sum ^= 1
	for i := 5; i >= 0; i-- {
		out = append(out, letters[sum>>(5*i)&31])
	}
	return string(out)
}
