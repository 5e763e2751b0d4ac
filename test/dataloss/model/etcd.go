package model

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"google.golang.org/protobuf/proto"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/kubernetes/scheme"
)

type item = *unstructured.Unstructured

// object parses JSON that this package has written.
func object(format string, args ...any) item {
	o := &unstructured.Unstructured{}
	if err := json.Unmarshal(fmt.Appendf(nil, format, args...), &o.Object); err != nil {
		panic(err)
	}
	return o
}

func field(o item, names ...string) string {
	text, _, _ := unstructured.NestedString(o.Object, names...)
	return text
}

// etcd has the objects of Kubernetes, by RESOURCE/NAMESPACE/NAME.
type etcd struct {
	objects  map[string]item
	revision int64

	settled   int64 // the revision at which the controllers had nothing to do
	settledAt time.Time
}

func newEtcd() *etcd {
	e := &etcd{objects: map[string]item{}}
	for _, name := range []string{"default", "kube-system"} {
		e.put(object(`{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": %q}}`, name))
	}
	e.put(object(`{"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "endpoints": [{}],
		"metadata": {"namespace": "kube-system", "name": "dns", "labels": {"kubernetes.io/service-name": "kube-dns"}}}`))
	return e
}

func keyOf(o item) string {
	return path.Join(customGroup(o.GetAPIVersion()), resourceOf(o.GetKind()), o.GetNamespace(), o.GetName())
}

// customGroup begins the keys of custom resources.
func customGroup(version string) string {
	if group := path.Dir(version); group == "talos.dev" {
		return group
	}
	return ""
}

func (e *etcd) put(o item) {
	e.revision++
	o.SetResourceVersion(strconv.FormatInt(e.revision, 10))
	if o.GetUID() == "" {
		o.SetUID(types.UID(uuid.NewString()))
		o.SetCreationTimestamp(metav1.Now())
	}
	e.objects[keyOf(o)] = o
}

// remove deletes an object with those that it owns, or a namespace with its objects.
func (e *etcd) remove(o item) {
	e.revision++
	maps.DeleteFunc(e.objects, func(_ string, other item) bool {
		inside := o.GetKind() == "Namespace" && other.GetNamespace() == o.GetName()
		return other == o || inside || metav1.IsControlledBy(other, o)
	})
}

func (e *etcd) list(folder string) (all []item) {
	for key, o := range e.objects {
		if strings.HasPrefix(key, folder+"/") {
			all = append(all, o)
		}
	}
	slices.SortFunc(all, func(a, b item) int { return strings.Compare(a.GetName(), b.GetName()) })
	return all
}

func inDatabase(dir string, content []byte, use func(*bolt.Tx) error) ([]byte, error) {
	file := filepath.Join(dir, "etcd.db")
	if err := os.WriteFile(file, content, 0o600); err != nil {
		return nil, err
	}
	db, err := bolt.Open(file, 0o600, &bolt.Options{NoSync: true, NoGrowSync: true})
	if err != nil {
		return nil, err
	}
	if err := errors.Join(db.Update(use), db.Close()); err != nil {
		return nil, err
	}
	return os.ReadFile(file)
}

// save returns a snapshot as etcd sends it.
func (e *etcd) save(dir, member string) ([]byte, error) {
	e.put(object(`{"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "spec": {"renewTime": %q},
		"metadata": {"namespace": "kube-system", "name": "kube-scheduler"}}`, time.Now().UTC().Format(metav1.RFC3339Micro)))
	file, err := inDatabase(dir, nil, func(tx *bolt.Tx) (err error) {
		for _, name := range []string{"key", "meta", "members"} {
			if _, err := tx.CreateBucket([]byte(name)); err != nil {
				return err
			}
		}
		for key, o := range e.objects {
			err = errors.Join(err, writePair(tx.Bucket([]byte("key")), key, o))
		}
		return errors.Join(err, tx.Bucket([]byte("members")).Put([]byte("1"), fmt.Appendf(nil, `{"name": %q}`, member)))
	})
	digest := sha256.Sum256(file)
	return append(file, digest[:]...), err
}

func writePair(to *bolt.Bucket, key string, o item) error {
	if o.GetKind() == "Node" {
		key = "minions/" + o.GetName()
	}
	revision, _ := strconv.ParseInt(o.GetResourceVersion(), 10, 64) // put has written it
	value, err := o.MarshalJSON()
	if err == nil {
		value, err = proto.Marshal(&mvccpb.KeyValue{Key: []byte("/registry/" + key), Value: value, ModRevision: revision})
	}
	return errors.Join(err, to.Put(mvcc.RevToBytes(mvcc.Revision{Main: revision}, mvcc.NewRevBytes()), value))
}

func loadEtcd(dir string, snapshot []byte) (*etcd, error) {
	end := max(0, len(snapshot)-sha256.Size)
	if digest := sha256.Sum256(snapshot[:end]); !bytes.Equal(digest[:], snapshot[end:]) {
		return nil, errors.New("the snapshot lacks its digest")
	}
	e := &etcd{objects: map[string]item{}}
	_, err := inDatabase(dir, snapshot[:end], func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("key")).ForEach(func(_, entry []byte) error {
			var pair mvccpb.KeyValue
			if err := proto.Unmarshal(entry, &pair); err != nil {
				return err
			}
			o, err := decode(pair.Value)
			e.revision = pair.ModRevision - 1
			e.put(o)
			return err
		})
	})
	return e, err
}

// decode also reads protobuf, in which bastide writes what it has changed.
func decode(value []byte) (item, error) {
	o := &unstructured.Unstructured{}
	if bytes.HasPrefix(value, []byte("{")) {
		return o, o.UnmarshalJSON(value)
	}
	typed, kind, err := scheme.Codecs.UniversalDeserializer().Decode(value, nil, nil)
	if err == nil {
		o.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(typed)
		o.SetGroupVersionKind(*kind)
	}
	return o, err
}
