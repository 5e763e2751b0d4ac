package snapshot

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	restore "go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
)

const testPage = 1024

// member writes a database as etcd does. It keeps the last revisions, so pages are used again.
type member struct {
	t        testing.TB
	db       *bolt.DB
	revision int64
}

const keptRevisions = 200

func newMember(t testing.TB, freeList bool) *member {
	db, err := bolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, &bolt.Options{NoSync: true, NoFreelistSync: !freeList, PageSize: testPage})
	must(t, err)
	t.Cleanup(func() { _ = db.Close() })
	m := &member{t: t, db: db}
	for range 3 {
		m.commit(keptRevisions / 2)
	}
	return m
}

// commit writes some revisions. With none, it is the start of an etcd that fails.
func (m *member) commit(revisions int) {
	name := func(revision int64) []byte { return mvcc.RevToBytes(mvcc.Revision{Main: revision}, mvcc.NewRevBytes()) }
	must(m.t, m.db.Update(func(tx *bolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists([]byte("meta"))
		must(m.t, err)
		keys, err := tx.CreateBucketIfNotExists([]byte("key"))
		must(m.t, err)
		for range revisions {
			m.revision++
			pair, err := proto.Marshal(&mvccpb.KeyValue{Key: fmt.Append(nil, m.revision), ModRevision: m.revision, Value: make([]byte, 100)})
			must(m.t, errors.Join(err, keys.Put(name(m.revision), pair)))
			if m.revision > keptRevisions {
				must(m.t, keys.Delete(name(m.revision-keptRevisions)))
			}
		}
		return nil
	}))
}

func (m *member) content() []byte {
	content, err := os.ReadFile(m.db.Path())
	must(m.t, err)
	return content
}

// during reads the file, and calls meanwhile after the first bytes.
func (m *member) during(first int, meanwhile func()) io.ReadCloser {
	start := m.content()[:first]
	meanwhile()
	return io.NopCloser(bytes.NewReader(append(start, m.content()[first:]...)))
}

func TestCopyIsWholeOrFails(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		busyReads, revisions int
		want                 error
	}{
		"nothing changes":             {0, 0, nil},
		"it comes to rest":            {3, 70, nil},
		"it restarts again and again": {100, 0, nil},
		"it never rests":              {100, 70, ErrChanging},
	} {
		m := newMember(t, false)
		f := scratch(t, []byte("what the file held"))
		reads := 0
		err := Copy(f, func() (io.ReadCloser, error) {
			return m.during(2*testPage, func() {
				reads++
				if reads <= test.busyReads {
					m.commit(test.revisions)
					m.commit(test.revisions)
				}
			}), nil
		})
		if !errors.Is(err, test.want) || (err != nil && len(contentOf(t, f)) > 0) {
			t.Errorf("%s: %v, want %v", name, err, test.want)
		}
		if err != nil {
			continue
		}
		must(t, Sign(f))
		if facts, err := Inspect(f); err != nil || facts.Revision != m.revision || facts.Keys != keptRevisions {
			t.Errorf("%s: the copy of revision %d holds %+v: %v", name, m.revision, facts, err)
		}
	}
}

// The start of the file is from before some commits, and the rest from after them.
func TestInspectRefusesTornCopies(t *testing.T) {
	t.Parallel()
	refused := 0
	for first := 2; first < 80; first += 3 {
		m := newMember(t, false)
		torn, err := io.ReadAll(m.during(first*testPage, func() {
			for range 4 {
				m.commit(30)
			}
		}))
		must(t, err)
		facts, err := inspect(t, signed(torn))
		if err != nil {
			refused++
		} else if facts.Keys != keptRevisions || facts.Revision != 3*keptRevisions/2 {
			t.Errorf("torn at page %d, it passes with %+v", first, facts)
		}
	}
	if refused == 0 {
		t.Error("no copy was torn")
	}
}

// The library alone would follow this branch until the memory is full.
func TestInspectRefusesALoopOfPages(t *testing.T) {
	t.Parallel()
	m := newMember(t, false)
	var root uint64
	must(t, m.db.View(func(tx *bolt.Tx) error { root = uint64(tx.Bucket([]byte("key")).Root()); return nil }))
	content := m.content()
	native.PutUint64(content[root*testPage+pageHeader+8:], root)
	if _, err := inspect(t, signed(content)); err == nil {
		t.Error("it passes")
	}
}

// Talos checks a snapshot only after the nodes were reset. So what Inspect accepts, etcd has to accept.
func FuzzInspect(f *testing.F) {
	whole := [][]byte{newMember(f, false).content(), newMember(f, true).content()}
	for page := range uint32(40) {
		f.Add(page%2 == 0, page*2*testPage+page%32, []byte{byte(page * 37), 1})
	}
	f.Fuzz(func(t *testing.T, freeList bool, at uint32, change []byte) {
		content := slices.Clone(whole[0])
		if freeList {
			content = slices.Clone(whole[1])
		}
		copy(content[int(at)%len(content):], change)
		file := scratch(t, signed(content))
		if _, err := Inspect(file); err != nil {
			return
		}
		path := filepath.Join(t.TempDir(), "db")
		must(t, os.WriteFile(path, content, 0o600))
		_, err := restore.NewV3(zap.NewNop()).Status(path)
		must(t, err)
	})
}
