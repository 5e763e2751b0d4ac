package snapshot

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"os"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"golang.org/x/crypto/nacl/secretbox"
	"google.golang.org/protobuf/proto"
)

// Keys are those with which Talos lets Kubernetes encrypt Secrets. A cluster may lack one.
type Keys struct{ Secretbox, AESCBC []byte }

// Origin says what made a snapshot.
type Origin struct {
	Etcd    string // the version of its storage, such as 3.6.0; empty before that
	Foreign bool   // it has Secrets that Talos encrypted, and the keys open none of them
}

// OriginOf tries keys on the Secrets of an inspected snapshot. Secrets with the keys of a patch say nothing.
func OriginOf(f *os.File, keys Keys) (o Origin, err error) {
	db, err := bolt.Open(f.Name(), 0o400, &bolt.Options{ReadOnly: true, Timeout: time.Second, OpenFile: same(f)})
	if err != nil {
		return o, err
	}
	err = db.View(func(tx *bolt.Tx) error {
		o.Etcd = string(tx.Bucket(schema.Meta.Name()).Get(schema.MetaStorageVersionName))
		all := tx.Bucket(schema.Key.Name()).Cursor()
		for revision, value := all.Last(); revision != nil; revision, value = all.Prev() {
			var pair mvccpb.KeyValue
			if err := proto.Unmarshal(value, &pair); err != nil {
				return err
			}
			if !bytes.HasPrefix(pair.Key, []byte("/registry/secrets/")) {
				continue
			}
			if tried, opens := keys.try(pair.Value); tried {
				if o.Foreign = !opens; opens {
					break
				}
			}
		}
		return nil
	})
	return o, errors.Join(err, db.Close())
}

// try opens a value as the API server does.
func (k Keys) try(value []byte) (tried, opens bool) {
	if box, is := bytes.CutPrefix(value, []byte("k8s:enc:secretbox:v1:key2:")); is {
		const nonce = 24
		if len(k.Secretbox) == 32 && len(box) > nonce {
			_, opens = secretbox.Open(nil, box[nonce:], (*[nonce]byte)(box), (*[32]byte)(k.Secretbox))
		}
		return true, opens
	}
	blocks, is := bytes.CutPrefix(value, []byte("k8s:enc:aescbc:v1:key1:"))
	key, err := aes.NewCipher(k.AESCBC)
	if !is || err != nil || len(blocks) < 2*aes.BlockSize {
		return is, false
	}
	first := make([]byte, aes.BlockSize)
	cipher.NewCBCDecrypter(key, blocks[:aes.BlockSize]).CryptBlocks(first, blocks[aes.BlockSize:2*aes.BlockSize])
	return true, bytes.HasPrefix(first, []byte("k8s\x00")) // how an object begins
}
