package snapshot

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/client-go/kubernetes/scheme"
)

// Edit changes an object of a built-in kind in place. If it returns false, the object is dropped.
type Edit func(runtime.Object) (keep bool)

// Rewrite edits the present objects in some folders of a snapshot that Mark has prepared. A folder is the part of a
// key after /registry/, such as persistentvolumes, minions for nodes, or secrets/NAMESPACE/NAME.
func (k Keys) Rewrite(f *os.File, folders []string, edit Edit) error {
	return rewrite(f, folders, func(value []byte) ([]byte, error) { return k.edited(value, edit) })
}

// RewriteJSON is Rewrite for custom resources, which etcd has as JSON.
func (k Keys) RewriteJSON(f *os.File, folders []string, edit func([]byte) ([]byte, error)) error {
	return rewrite(f, folders, func(value []byte) ([]byte, error) {
		plain, encrypted := k.open(value)
		if !encrypted {
			return edit(value)
		}
		plain, err := edit(plain)
		if err != nil || len(k.Secretbox) != 32 {
			return plain, err
		}
		return k.encrypt(plain), nil
	})
}

func rewrite(f *os.File, folders []string, edit func(value []byte) ([]byte, error)) error {
	return replace(f, func(to, from *bolt.Tx) error {
		return copyPresent(f, to, from, func(entry []byte) ([]byte, error) {
			var pair mvccpb.KeyValue
			err := proto.Unmarshal(entry, &pair)
			inFolder := func(folder string) bool { return strings.HasPrefix(string(pair.Key)+"/", "/registry/"+folder+"/") }
			if err != nil || !slices.ContainsFunc(folders, inFolder) {
				return entry, err
			}
			if pair.Value, err = edit(pair.Value); err != nil {
				return nil, fmt.Errorf("%s: %w", pair.Key, err)
			} else if pair.Value == nil {
				return nil, nil
			}
			return proto.Marshal(&pair)
		})
	})
}

// edited returns nil for an object that is dropped. One that was encrypted is encrypted again.
func (k Keys) edited(value []byte, edit Edit) ([]byte, error) {
	plain, encrypted := k.open(value)
	if !encrypted {
		plain = value
	}
	o, _, err := scheme.Codecs.UniversalDeserializer().Decode(plain, nil, nil)
	if err != nil {
		return nil, errors.New("this bastide cannot decrypt or decode it")
	}
	before := o.DeepCopyObject()
	if !edit(o) {
		return nil, nil
	}
	if reflect.DeepEqual(before, o) { // it keeps the fields that are newer than bastide
		return value, nil
	}
	var out bytes.Buffer
	if err := protobuf.NewSerializer(scheme.Scheme, scheme.Scheme).Encode(o, &out); err != nil {
		return nil, err
	}
	if encrypted && len(k.Secretbox) == 32 {
		return k.encrypt(out.Bytes()), nil
	}
	return out.Bytes(), nil
}

// replace gives a snapshot the content that fill writes into an empty database.
func replace(f *os.File, fill func(to, from *bolt.Tx) error) error {
	next, err := Scratch()
	if err != nil {
		return err
	}
	defer func() { _ = next.Close() }()
	var size int64
	err = view(f, func(from *bolt.Tx) error {
		db, err := bolt.Open(next.Name(), 0o600,
			&bolt.Options{NoSync: true, PageSize: from.DB().Info().PageSize, OpenFile: same(next)})
		if err != nil {
			return err
		}
		err = db.Update(func(to *bolt.Tx) error { return fill(to, from) })
		return errors.Join(err, db.View(func(tx *bolt.Tx) error { size = tx.Size(); return nil }), db.Close())
	})
	if err != nil {
		return err
	}
	if err := Empty(f); err != nil {
		return err
	}
	if _, err := io.Copy(f, io.NewSectionReader(next, 0, size)); err != nil {
		return err
	}
	return Sign(f)
}
