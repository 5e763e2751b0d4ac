package snapshot

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"slices"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/proto"
	coordination "k8s.io/api/coordination/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// history visits every write that the database still has, the oldest first. It refuses the entries
// that Talos refuses when it recovers etcd, which would be after the nodes were reset. A revision lasts only for
// its visit.
func history(f *os.File, tx *bolt.Tx, visit func(revision []byte, pair *mvccpb.KeyValue)) error {
	return entries(f, tx.Bucket(schema.Key.Name()), func(revision, value []byte) error {
		number := mvcc.BytesToRev(revision).Main // panics if it is none
		var pair mvccpb.KeyValue
		if err := proto.Unmarshal(value, &pair); err != nil {
			return fmt.Errorf("revision %d: %w", number, err)
		}
		if pair.ModRevision != 0 && pair.ModRevision != number {
			return fmt.Errorf("revision %d has the data of revision %d", number, pair.ModRevision)
		}
		visit(revision, &pair)
		return nil
	})
}

// present maps each key that exists to the revision of its value.
func present(f *os.File, tx *bolt.Tx) (map[string][]byte, error) {
	out := map[string][]byte{}
	return out, history(f, tx, func(revision []byte, pair *mvccpb.KeyValue) {
		if mvcc.IsTombstone(revision) {
			delete(out, string(pair.Key))
		} else {
			out[string(pair.Key)] = bytes.Clone(revision)
		}
	})
}

// readHistory finds the revision, the cluster and the time of the data, and counts the writes as keys.
func readHistory(f *os.File, tx *bolt.Tx, facts *Facts) error {
	// A compaction can remove the last revision, if that deleted a key.
	if compacted := tx.Bucket(schema.Meta.Name()).Get(schema.ScheduledCompactKeyName); compacted != nil {
		facts.Revision = mvcc.BytesToRev(compacted).Main
	}
	return history(f, tx, func(revision []byte, pair *mvccpb.KeyValue) {
		facts.Keys++
		facts.Revision = max(facts.Revision, mvcc.BytesToRev(revision).Main)
		switch {
		case string(pair.Key) == "/registry/namespaces/kube-system":
			var namespace meta.PartialObjectMetadata
			if decode(pair.Value, &namespace) {
				facts.Cluster = string(namespace.UID)
			}
		case bytes.HasPrefix(pair.Key, []byte("/registry/leases/")):
			// The last renewal counts, not the latest date: a wrong clock can leave one in the future.
			var lease coordination.Lease
			if decode(pair.Value, &lease) && lease.Spec.RenewTime != nil {
				facts.Written = lease.Spec.RenewTime.UTC()
			}
		}
	})
}

// decode reads an object as the API server stores it. It cannot read an encrypted one.
func decode(value []byte, object interface{ Unmarshal([]byte) error }) bool {
	packed, is := bytes.CutPrefix(value, []byte("k8s\x00"))
	if !is {
		return json.Unmarshal(value, object) == nil
	}
	var envelope runtime.Unknown
	return envelope.Unmarshal(packed) == nil && object.Unmarshal(envelope.Raw) == nil
}

// alarms are the kinds of alarms that any member has raised, sorted.
func alarms(tx *bolt.Tx) ([]string, error) {
	b := tx.Bucket(schema.Alarm.Name())
	if b == nil {
		return nil, nil
	}
	var kinds []string
	err := b.ForEach(func(key, _ []byte) error {
		var alarm etcdserverpb.AlarmMember
		err := proto.Unmarshal(key, &alarm)
		kinds = append(kinds, alarm.Alarm.String())
		return err
	})
	slices.Sort(kinds)
	return slices.Compact(kinds), err
}
