//go:build cluster || soak

package dataloss

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// firstStores are those of the file without edits.
var firstStores = []ledger.Store{ledger.Etcd, ledger.VolumeA, ledger.VolumeB, ledger.Database}

// checkout is one copy of the environment of an estate that runs in process.
type checkout struct {
	t      *testing.T
	player *Player
	dir    string
}

// withEstate creates an estate, and gives its checkout to a test.
func withEstate(t *testing.T, test func(*testing.T, checkout)) { withPatchedEstate(t, "", false, test) }

func withPatchedEstate(t *testing.T, patch string, hasPod bool, test func(*testing.T, checkout)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2027, 1, 4, 9, 0, 0, 0, time.UTC))) // a Monday
		stage, p := newStage(t, patch, hasPod)
		w := startInProcess(t, stage)
		if hasPod {
			w.pod = newPod(t, w.cluster, stage.Env)
			p.Pod = w.pod
		}
		p.World = w
		p.LoseEtcd = w.cluster.LoseEtcd
		p.Counts = map[string]int{}
		p.Log = io.Discard
		must(t, p.Begin(t.Context()))

		test(t, checkout{t, p, stage.Env})
	})
}

func (c checkout) clone() checkout {
	other := c
	other.dir = filepath.Join(c.t.TempDir(), "other")
	must(c.t, os.CopyFS(other.dir, os.DirFS(c.dir)))
	return other
}

func (c checkout) edit(from, to string) {
	c.t.Helper()
	must(c.t, editFile(c.dir, from, to))
}

// run expects an exit code and some texts of a command, and returns its output in one line.
func (c checkout) run(exit int, command string, texts ...string) string {
	c.t.Helper()
	args := strings.Fields(command)
	if i := slices.Index(args, "ENV"); i >= 0 {
		args[i] = c.dir
	} else {
		args = append(args, c.dir)
	}

	stdout, stderr, got, err := c.player.Run(c.t.Context(), args, script.Fault{})
	must(c.t, err)

	said := strings.Join(strings.Fields(string(stdout)+stderr), " ")
	lacking := slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return strings.Contains(said, text) })
	if got != exit || len(lacking) > 0 {
		c.t.Fatalf("%s: exit %d, want %d; it lacks %q:\n%s%s", command, got, exit, lacking, stdout, stderr)
	}
	return said
}

func (c checkout) bucket() *store.Store {
	s, err := session.Open(session.Config{Path: c.dir, Writes: true, LookupEnv: os.LookupEnv, Notice: func(string) {}})
	must(c.t, err)
	bucket, err := s.Store()
	must(c.t, err)
	return bucket
}

// whole lists the whole points, or with flags the copies, as the estate's first checkout sees them.
func (c checkout) whole(flags ...string) (ids []string) {
	all, err := c.player.list(c.t.Context(), flags...)
	must(c.t, err)
	for _, p := range all {
		if p.Whole {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

func (c checkout) write(value ledger.Value) {
	for _, s := range firstStores {
		must(c.t, c.player.stores.write(c.t.Context(), s, value))
	}
}

// restores restores a point, and expects a value in etcd, the volumes and the database.
func (c checkout) restores(point string, want ledger.Value) {
	c.t.Helper()
	c.write("later")
	c.run(0, "restore --yes --confirm staging --point "+point)

	now := c.player.stores.read(c.t.Context(), ledger.Reading{})
	for _, s := range firstStores {
		if now.Values[s] != want {
			c.t.Fatalf("after the restore of %s, %s has %q, want %q", point, s, now.Values[s], want)
		}
	}
}
