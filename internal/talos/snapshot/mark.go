package snapshot

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/google/uuid"
	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/proto"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// ahead is how far a restored cluster's revisions are ahead of the snapshot, at least. Kubelets and
// controllers that kept running remember revisions of the lost time. Had the cluster the same ones
// again, they would miss changes. etcd's documentation advises the same number.
const ahead = 1_000_000_000

// nextRevision is one that no cluster had before, also not after an earlier restore: the time in
// milliseconds. No cluster writes a thousand times a second for long.
func nextRevision(snapshot int64, now time.Time) int64 { return max(snapshot+ahead, now.UnixMilli()) }

// Mark prepares an inspected snapshot for a restore. It adds a ConfigMap to the data, so that the
// restored cluster says from its first moment where it comes from. All earlier revisions count as
// compacted: a program that asks for one has to list again. The old cluster's alarms are dropped.
// So are old revisions and free pages, which would count against the quota and raise the alarm again.
func Mark(f *os.File, namespace, name string, data map[string]string, now time.Time) error {
	return Keys{}.Mark(f, namespace, name, data, now)
}

// Mark also encrypts with the present key what a retired one has encrypted, and drops what trusts retired secrets.
func (k Keys) Mark(f *os.File, namespace, name string, data map[string]string, now time.Time) error {
	facts, err := Inspect(f)
	if err != nil {
		return err
	}
	mark := core.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}, Data: data}
	return k.put(f, mark, mvcc.Revision{Main: nextRevision(facts.Revision, now)}, now)
}

// PutConfigMap adds a ConfigMap to a snapshot that Mark has prepared, or replaces the one of that name.
func (k Keys) PutConfigMap(f *os.File, m core.ConfigMap, now time.Time) error {
	facts, err := Inspect(f)
	if err != nil {
		return err
	}
	return k.put(f, m, mvcc.Revision{Main: facts.Revision + 1}, now)
}

func (k Keys) put(f *os.File, m core.ConfigMap, next mvcc.Revision, now time.Time) error {
	m.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"}
	m.UID = types.UID(uuid.NewString())
	m.CreationTimestamp = metav1.NewTime(now)
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}

	key := fmt.Appendf(nil, "/registry/configmaps/%s/%s", m.Namespace, m.Name)
	pair, err := proto.Marshal(&mvccpb.KeyValue{Key: key, Value: text,
		CreateRevision: next.Main, ModRevision: next.Main, Version: 1})
	if err != nil {
		return err
	}
	revision := mvcc.RevToBytes(next, mvcc.NewRevBytes())
	return replace(f, func(to, from *bolt.Tx) error {
		if err := copyPresent(f, to, from, k.renew); err != nil {
			return err
		}
		return errors.Join(to.Bucket(schema.Key.Name()).Put(revision, pair),
			to.Bucket(schema.Meta.Name()).Put(schema.ScheduledCompactKeyName, revision))
	})
}

// copyPresent copies a database without its alarms, and with only the present value of each key.
// The members stay: Talos's recovery replaces them. An entry for which change returns nil is dropped.
func copyPresent(f *os.File, to, from *bolt.Tx, change func(entry []byte) ([]byte, error)) error {
	keys, err := present(f, from)
	if err != nil {
		return err
	}
	kept := make(map[string]bool, len(keys))
	for _, revision := range keys {
		kept[string(revision)] = true
	}
	return from.ForEach(func(name []byte, old *bolt.Bucket) error {
		b, err := to.CreateBucket(name)
		if err != nil || bytes.Equal(name, schema.Alarm.Name()) {
			return err
		}
		b.FillPercent = 0.9 // as etcd fills it
		all := !bytes.Equal(name, schema.Key.Name())
		return old.ForEach(func(key, value []byte) error {
			if all {
				return b.Put(key, value)
			}
			if !kept[string(key)] {
				return nil
			}
			value, err := change(value)
			if value == nil || err != nil {
				return err
			}
			return b.Put(key, value)
		})
	})
}

// Sign adds the digest to a database that has none: a copy from a member's disk.
func Sign(f *os.File) error {
	info, err := f.Stat()
	if err != nil || info.Size()%512 != 0 {
		return err
	}
	h := sha256.New()
	if _, err := io.Copy(h, io.NewSectionReader(f, 0, info.Size())); err != nil {
		return err
	}
	_, err = f.WriteAt(h.Sum(nil), info.Size())
	return err
}

// members are the names of the cluster's members, sorted.
func members(tx *bolt.Tx) ([]string, error) {
	b := tx.Bucket(schema.Members.Name())
	if b == nil {
		return nil, nil
	}
	var names []string
	err := b.ForEach(func(_, text []byte) error {
		var m struct{ Name string }
		err := json.Unmarshal(text, &m)
		names = append(names, m.Name)
		return err
	})
	slices.Sort(names)
	return names, err
}
