package snapshot

import (
	"errors"
	"os"
	"strings"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/proto"
)

// DaemonSets are the DaemonSets in an inspected snapshot, as namespace/name.
func DaemonSets(f *os.File) (map[string]bool, error) {
	db, err := bolt.Open(f.Name(), 0o400, &bolt.Options{ReadOnly: true, Timeout: time.Second, OpenFile: same(f)})
	if err != nil {
		return nil, err
	}
	out := map[string]bool{}
	err = db.View(func(tx *bolt.Tx) error {
		return tx.Bucket(schema.Key.Name()).ForEach(func(revision, value []byte) error { // oldest first
			var pair mvccpb.KeyValue
			if err := proto.Unmarshal(value, &pair); err != nil {
				return err
			}
			name, is := strings.CutPrefix(string(pair.Key), "/registry/daemonsets/")
			if is && mvcc.IsTombstone(revision) {
				delete(out, name)
			} else if is {
				out[name] = true
			}
			return nil
		})
	})
	return out, errors.Join(err, db.Close())
}
