package snapshot

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"golang.org/x/crypto/nacl/secretbox"
	"google.golang.org/protobuf/proto"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

const (
	boxPrefix   = "k8s:enc:secretbox:v1:key2:"
	cbcPrefix   = "k8s:enc:aescbc:v1:key1:"
	protoPrefix = "k8s\x00"
	nonceSize   = 24

	secretsFolder = "/registry/secrets/"
	tokenPrefix   = secretsFolder + "kube-system/bootstrap-token-"
	// trustKey has the authorities that metrics-server and others accept. API servers only add to it.
	trustKey = "/registry/configmaps/kube-system/extension-apiserver-authentication"
)

// open decrypts a value as the API server does.
func (k Keys) open(value []byte) (plain []byte, opens bool) {
	if box, is := bytes.CutPrefix(value, []byte(boxPrefix)); is && len(k.Secretbox) == 32 && len(box) > nonceSize {
		return secretbox.Open(nil, box[nonceSize:], (*[nonceSize]byte)(box), (*[32]byte)(k.Secretbox))
	}
	blocks, is := bytes.CutPrefix(value, []byte(cbcPrefix))
	key, err := aes.NewCipher(k.AESCBC)
	if !is || err != nil || len(blocks) < 2*aes.BlockSize || len(blocks)%aes.BlockSize != 0 {
		return nil, false
	}
	plain = make([]byte, len(blocks)-aes.BlockSize)
	cipher.NewCBCDecrypter(key, blocks[:aes.BlockSize]).CryptBlocks(plain, blocks[aes.BlockSize:])
	padding := int(plain[len(plain)-1])
	if padding == 0 || padding > aes.BlockSize {
		return nil, false
	}
	plain = plain[:len(plain)-padding]
	// this cipher does not notice a wrong key
	return plain, bytes.HasPrefix(plain, []byte(protoPrefix)) || json.Valid(plain)
}

// openRetired is open with the retired keys.
func (k Keys) openRetired(value []byte) (plain []byte, opens bool) {
	for _, old := range k.Retired {
		if plain, opens = old.open(value); opens {
			return plain, true
		}
	}
	return nil, false
}

// Stale lists the keys in etcd whose present value is encrypted with a retired key, sorted.
func Stale(f *os.File, keys Keys) ([]string, error) {
	stale := map[string]bool{}
	err := view(f, func(tx *bolt.Tx) error {
		return history(f, tx, func(_ []byte, pair *mvccpb.KeyValue) {
			delete(stale, string(pair.Key))
			if _, old := keys.openRetired(pair.Value); old {
				stale[string(pair.Key)] = true
			}
		})
	})
	return slices.Sorted(maps.Keys(stale)), err
}

// renew makes an entry of an earlier cluster fit today's secrets. It returns nil for one that would let an old
// credential in again. Talos and the API server create these again.
func (k Keys) renew(entry []byte) ([]byte, error) {
	if len(k.Retired)+len(k.RetiredTokens) == 0 {
		return entry, nil
	}
	var pair mvccpb.KeyValue
	if err := proto.Unmarshal(entry, &pair); err != nil {
		return nil, err
	}
	name := string(pair.Key)
	if id, is := strings.CutPrefix(name, tokenPrefix); (is && slices.Contains(k.RetiredTokens, id)) || name == trustKey {
		return nil, nil
	}
	plain, old := k.openRetired(pair.Value)
	if !old {
		return entry, nil
	}
	if len(k.Secretbox) != 32 {
		return nil, errors.New("the secrets bundle has retired keys for Secrets, and no present one")
	}
	if strings.HasPrefix(name, secretsFolder) {
		plain = withoutToken(plain)
	}
	pair.Value = k.encrypt(plain)
	return proto.Marshal(&pair)
}

// encrypt encrypts a value as the API server does.
func (k Keys) encrypt(plain []byte) []byte {
	var nonce [nonceSize]byte
	_, _ = rand.Read(nonce[:]) // it never fails
	return secretbox.Seal(append([]byte(boxPrefix), nonce[:]...), plain, &nonce, (*[32]byte)(k.Secretbox))
}

// withoutToken empties a Secret with the token of a service account, which the old key signed. Kubernetes fills it
// again.
func withoutToken(object []byte) []byte {
	var envelope runtime.Unknown
	var secret core.Secret
	packed, is := bytes.CutPrefix(object, []byte(protoPrefix))
	if !is || envelope.Unmarshal(packed) != nil || secret.Unmarshal(envelope.Raw) != nil ||
		secret.Type != core.SecretTypeServiceAccountToken {
		return object
	}
	delete(secret.Data, core.ServiceAccountTokenKey)
	var err error
	if envelope.Raw, err = secret.Marshal(); err == nil {
		packed, err = envelope.Marshal()
	}
	if err != nil {
		return object
	}
	return append([]byte(protoPrefix), packed...)
}
