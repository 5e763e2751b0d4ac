package snapshot

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"maps"
	"os"
	"slices"
	"strings"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"golang.org/x/crypto/nacl/secretbox"
)

// Keys are those with which Talos lets Kubernetes encrypt Secrets. A cluster may lack one.
type Keys struct {
	Secretbox, AESCBC []byte
	Token             string // the ID of the bootstrap token, before its dot; optional

	Retired       []Keys   // the keys that each rotation replaced
	RetiredTokens []string // the IDs of the tokens that rotations replaced
}

// Origin says which cluster made a snapshot. If Own and Foreign are both false, the snapshot has no evidence of that.
type Origin struct {
	Etcd    string // the version of its storage, such as 3.6.0; empty before that
	Own     bool   // the keys open one of its Secrets
	Foreign bool   // it has Secrets that Talos encrypted, and the keys open none of them
	// Locked are the Secrets that Talos encrypted and the keys do not open, as namespace/name, sorted.
	// While one exists, the API server cannot list Secrets.
	Locked []string
	// Encrypted are the other resources with encrypted objects, by their folder in etcd, sorted.
	Encrypted []string
}

// OriginOf tries keys on the Secrets of an inspected snapshot. Secrets in plain text or with the keys of a patch say
// nothing. If all are such, the name of the bootstrap token decides, which Talos keeps in a Secret.
func OriginOf(f *os.File, keys Keys) (o Origin, err error) {
	locked := map[string]bool{}
	tokens := map[string]bool{}
	others := map[string]bool{}
	err = view(f, func(tx *bolt.Tx) error {
		o.Etcd = string(tx.Bucket(schema.Meta.Name()).Get(schema.MetaStorageVersionName))
		return history(f, tx, func(_ []byte, pair *mvccpb.KeyValue) {
			name, is := strings.CutPrefix(string(pair.Key), "/registry/secrets/")
			if !is {
				delete(others, name)
				if bytes.HasPrefix(pair.Value, []byte("k8s:enc:")) {
					others[name] = true
				}
				return
			}
			if id, is := strings.CutPrefix(name, "kube-system/bootstrap-token-"); is {
				tokens[id] = true
			}
			delete(locked, name)
			tried, opens := keys.try(pair.Value)
			if !opens {
				_, opens = keys.openRetired(pair.Value)
			}
			if opens {
				o.Own = true
			} else if tried {
				o.Foreign = true
				locked[name] = true
			}
		})
	})
	for key := range others {
		folder, _, _ := strings.Cut(strings.TrimPrefix(key, "/registry/"), "/")
		o.Encrypted = append(o.Encrypted, folder)
	}
	slices.Sort(o.Encrypted)
	o.Encrypted = slices.Compact(o.Encrypted)
	if !o.Own && !o.Foreign && keys.Token != "" {
		o.Own = tokens[keys.Token] || slices.ContainsFunc(keys.RetiredTokens, func(id string) bool { return tokens[id] })
		o.Foreign = len(tokens) > 0
	}
	o.Foreign = o.Foreign && !o.Own
	o.Locked = slices.Sorted(maps.Keys(locked))
	return o, err
}

// try says whether the keys decrypt a value. tried is false if the value is not encrypted as Talos does it.
func (k Keys) try(value []byte) (tried, opens bool) {
	if box, is := bytes.CutPrefix(value, []byte(boxPrefix)); is {
		const nonce = 24
		if len(k.Secretbox) == 32 && len(box) > nonce {
			_, opens = secretbox.Open(nil, box[nonce:], (*[nonce]byte)(box), (*[32]byte)(k.Secretbox))
		}
		return true, opens
	}
	blocks, is := bytes.CutPrefix(value, []byte(cbcPrefix))
	key, err := aes.NewCipher(k.AESCBC)
	if !is || err != nil || len(blocks) < 2*aes.BlockSize {
		return is, false
	}
	first := make([]byte, aes.BlockSize)
	cipher.NewCBCDecrypter(key, blocks[:aes.BlockSize]).CryptBlocks(first, blocks[aes.BlockSize:2*aes.BlockSize])
	return true, bytes.HasPrefix(first, []byte("k8s\x00")) // how an object begins
}
