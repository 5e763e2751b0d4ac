package snapshot

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
)

// Objects reads the present objects whose keys a function chooses, in the order of their keys. A key has no
// /registry/ before it: configmaps/shop/settings, or persistentvolumes/pvc-1. unreadable are those that it could not
// read, each with the reason. Only chosen objects stay in memory.
func Objects(f *os.File, keys Keys, chosen func(key string) bool) (
	objects []*unstructured.Unstructured, unreadable []string, err error,
) {
	values := map[string][]byte{}
	err = view(f, func(tx *bolt.Tx) error {
		return history(f, tx, func(revision []byte, pair *mvccpb.KeyValue) {
			key, is := strings.CutPrefix(string(pair.Key), "/registry/")
			switch {
			case !is || !chosen(key):
			case mvcc.IsTombstone(revision):
				delete(values, key)
			default:
				values[key] = pair.Value
			}
		})
	})
	if err != nil {
		return nil, nil, err
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if o, err := keys.object(values[key]); err != nil {
			unreadable = append(unreadable, key+": "+err.Error())
		} else {
			objects = append(objects, o)
		}
		delete(values, key)
	}
	return objects, unreadable, nil
}

// object decodes a value: protobuf for built-in kinds, and JSON for the others. Its errors quote nothing of it.
func (k Keys) object(value []byte) (*unstructured.Unstructured, error) {
	if bytes.HasPrefix(value, []byte("k8s:enc:")) {
		plain, opens := k.open(value)
		if !opens {
			plain, opens = k.openRetired(value)
		}
		if !opens {
			return nil, errors.New("no key of the secrets bundle decrypts it")
		}
		value = plain
	}
	o := &unstructured.Unstructured{}
	if !bytes.HasPrefix(value, []byte(protoPrefix)) {
		if o.UnmarshalJSON(value) != nil {
			return nil, errors.New("it is neither protobuf nor JSON")
		}
		return o, nil
	}
	typed, kind, err := scheme.Codecs.UniversalDeserializer().Decode(value, nil, nil)
	if err != nil {
		return nil, errors.New("this bastide cannot decode its kind")
	}
	if o.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(typed); err != nil {
		return nil, err
	}
	o.SetGroupVersionKind(*kind)
	return o, nil
}
