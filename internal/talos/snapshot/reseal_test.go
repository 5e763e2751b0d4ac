package snapshot

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"slices"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"golang.org/x/crypto/nacl/secretbox"
	core "k8s.io/api/core/v1"
)

// sealed is a value as the API server encrypts it with one of these keys.
func (k Keys) sealed(t *testing.T, plain string) string {
	t.Helper()
	if k.Secretbox != nil {
		return string(secretbox.Seal(append([]byte(boxPrefix), make([]byte, 24)...), []byte(plain), &[24]byte{}, (*[32]byte)(k.Secretbox)))
	}
	key, err := aes.NewCipher(k.AESCBC)
	must(t, err)
	padding := 16 - len(plain)%16
	blocks := slices.Concat(make([]byte, 16), []byte(plain), bytes.Repeat([]byte{byte(padding)}, padding))
	cipher.NewCBCEncrypter(key, blocks[:16]).CryptBlocks(blocks[16:], blocks[16:])
	return cbcPrefix + string(blocks)
}

func TestASnapshotFromBeforeARotationGetsTheNewKey(t *testing.T) {
	t.Parallel()
	first := Keys{AESCBC: bytes.Repeat([]byte{1}, 32)}
	second := Keys{Secretbox: bytes.Repeat([]byte{2}, 32)}
	now := Keys{Secretbox: bytes.Repeat([]byte{3}, 32), Retired: []Keys{first, second}, RetiredTokens: []string{"oldold"}}
	token := func(data map[string][]byte) string {
		return stored(t, &core.Secret{Type: core.SecretTypeServiceAccountToken, Data: data})
	}
	secret := stored(t, &core.Secret{Data: map[string][]byte{"token": []byte("of the user")}})
	c, stop := run(t, t.TempDir())
	defer stop()
	put(t, c, secretsFolder+"a/first", first.sealed(t, secret))
	put(t, c, secretsFolder+"a/robot", second.sealed(t, token(map[string][]byte{"token": []byte("old"), "namespace": []byte("a")})))
	put(t, c, secretsFolder+"a/rewritten", second.sealed(t, secret))
	put(t, c, secretsFolder+"a/rewritten", now.sealed(t, secret))
	put(t, c, "/registry/example.org/widgets/a", first.sealed(t, `{"kind": "Widget"}`))
	put(t, c, tokenPrefix+"oldold", second.sealed(t, secret))
	put(t, c, tokenPrefix+"theirs", now.sealed(t, secret))
	put(t, c, trustKey, "old authorities")
	f := snapshotOf(t, c)

	stale, err := Stale(f, now)
	if want := []string{"/registry/example.org/widgets/a", secretsFolder + "a/first", secretsFolder + "a/robot", tokenPrefix + "oldold"}; err != nil ||
		!slices.Equal(stale, want) {
		t.Errorf("stale are %v (%v), want %v", stale, err, want)
	}
	if o, err := OriginOf(f, now); err != nil || !o.Own || len(o.Locked) > 0 {
		t.Errorf("%+v (%v)", o, err)
	}
	must(t, now.Mark(f, "kube-system", "mark", nil, time.Now()))
	recovered(t, f)
	want := map[string]string{secretsFolder + "a/first": secret, secretsFolder + "a/rewritten": secret, tokenPrefix + "theirs": secret,
		secretsFolder + "a/robot": token(map[string][]byte{"namespace": []byte("a")}), "/registry/example.org/widgets/a": `{"kind": "Widget"}`,
		"/registry/configmaps/kube-system/mark": ""}
	must(t, view(f, func(tx *bolt.Tx) error {
		return history(f, tx, func(_ []byte, pair *mvccpb.KeyValue) {
			plain, _ := now.open(pair.Value)
			if text, wanted := want[string(pair.Key)]; !wanted || text != string(plain) {
				t.Errorf("%s has %q with the new key (wanted: %t)", pair.Key, plain, wanted)
			}
			delete(want, string(pair.Key))
		})
	}))
	if len(want) > 0 {
		t.Errorf("lost: %q", want)
	}
}
