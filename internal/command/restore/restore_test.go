package restore

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
)

// The command that resumes a restore has to choose the same data.
func TestHowARestoreIsResumed(t *testing.T) {
	a := &Data{ID: "A"}
	for want, r := range map[string]restore{
		" --snapshot A --confirm e":    {source: a, Options: Options{Confirmed: true}},
		" --lost e-cp-2 --confirm e":   {source: a, goal: rescue, Options: Options{Confirmed: true, Lost: []string{"e-cp-2"}}},
		" --snapshot A --from replica": {source: a, Options: Options{Choice: Choice{From: "replica"}}},
		" --continue": {source: a, record: record{stored: true},
			Options: Options{Choice: Choice{From: "replica", Point: "P"}, Rebuild: "old"}},
		" --continue --confirm e":    {source: a, record: record{stored: true}, Options: Options{Confirmed: true}},
		" --continue --from replica": {source: a, record: record{stored: true}, goal: rescue, Options: Options{Choice: Choice{From: "replica"}}},
		" --file etcd.db":            {source: a, Options: Options{Choice: Choice{File: "etcd.db"}}},
		" --no-digest --file db":     {source: a, Options: Options{Choice: Choice{File: "db", NoDigest: true}}},
	} {
		e := &estate.Estate{Name: "e"}
		r.Converger = &operation.Converger{
			Target: operation.Env{Session: session.New(e, session.Config{})}, Last: &operation.Survey{Survey: &session.Survey{Estate: e}},
		}
		if have := r.resume(); have != want {
			t.Errorf("%q, want %q", have, want)
		}
	}
}

// The question has the time and the revision that the cluster will have, and what is lost.
func TestTheOneQuestion(t *testing.T) {
	const at = ", of 2026-12-24 12:0"
	for name, c := range map[string]struct {
		kinds []string
		want  []string
	}{
		"etcd works": {[]string{"running", "running", "running"},
			[]string{"The cluster is currently working", "snapshot 0 (revision 3" + at + "3:00 UTC)", "All later changes", "first saves"}},
		"a member has more": {
			[]string{"restarted", "gone", "gone"}, []string{"remains on an etcd member: cp-1 (revision 4" + at + "4:00 UTC)", "deleted on cp-1",
				"written later is lost"},
		},
		"disks are left": {[]string{"gone", "disk left", "locked"},
			[]string{"snapshot 0 (revision 3", "first starts cp-2", "cp-3: the server is deleted, and the disks are set aside"}},
	} {
		m := &model{world: newWorld(c.kinds, 0, 3)}
		if err := m.run("bastide restore ENV"); err != nil || m.shown != 1 || len(m.asked) != 1 {
			t.Fatalf("%s: %v; %d plans, questions %q", name, err, m.shown, m.asked)
		}
		for _, part := range c.want {
			if !strings.Contains(m.asked[0], part) {
				t.Errorf("%s: %q lacks %q", name, m.asked[0], part)
			}
		}
	}
}

// A file without a digest may be cut short, so the user has to say where it is from.
func TestAFileWithoutADigestNeedsAFlag(t *testing.T) {
	s, _ := openStored(t, format1)
	bundle, err := s.Bundle()
	must(t, err)
	plain, err := bundle.DecryptSnapshot(bytes.NewReader(stored(t, "bucket/snapshot.snap.zst.age")))
	must(t, err)
	unpacked, err := zstd.NewReader(plain)
	must(t, err)
	defer unpacked.Close()
	whole, err := io.ReadAll(unpacked)
	must(t, err)
	read := func(content []byte, noDigest bool) error {
		path := filepath.Join(t.TempDir(), "etcd.db")
		must(t, os.WriteFile(path, content, 0o600))
		d, err := Snapshots{}.ReadFile(path, noDigest)
		if err == nil {
			d.Close()
		}
		return err
	}
	must(t, read(whole, false))
	fromDisk := whole[:len(whole)-32]
	if err := read(fromDisk, false); outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), "add --no-digest") {
		t.Errorf("without the flag: %v", err)
	}
	must(t, read(fromDisk, true))
	if err := read(fromDisk[:len(fromDisk)/8192*4096], true); outcome.CodeOf(err) != outcome.Refused {
		t.Errorf("half of it: %v", err)
	}
}

// Nodes that the user has given up may come back before the answer.
func TestLostNodesThatComeBackStay(t *testing.T) {
	m := &model{world: newWorld([]string{"hung", "hung", "hung"}, 0, 3)}
	m.meanwhile = func() { m.each(names, func(n *machine) { n.server = "running" }) }
	if err := m.run("bastide restore ENV --lost cp-1,cp-2,cp-3"); err != nil || m.committed != 4 || m.aside != 0 {
		t.Errorf("%v: %+v", err, m.world)
	}
}

func TestTheWaitForLostNodesIsShortAndAnnounced(t *testing.T) {
	m := &model{world: newWorld([]string{"running", "hung", "hung"}, 0, 3)}
	must(t, m.run("bastide restore ENV --lost cp-2,cp-3"))
	for _, check := range []string{"checking", "checking once more"} {
		if want := check + " whether cp-2 or cp-3 came back, for about 20s"; !slices.Contains(m.said, want) {
			t.Errorf("%q is not in %q", want, m.said)
		}
	}
	r := restore{Options: Options{Lost: []string{"cp-2"}}}
	if patience := r.request().Limits.Patience; patience != 20*time.Second {
		t.Errorf("the survey waits for %s", patience)
	}
}

// A restore that went back, and was not finished, does not decide what a later one does.
func TestAnEarlierRestoreDoesNotUndoLaterWrites(t *testing.T) {
	m := &model{world: newWorld([]string{"running", "running", "running"}, 0, 3)}
	must(t, m.run("bastide restore ENV"))
	m = &model{world: m.kills[len(m.kills)-2]} // etcd runs again, and nothing is proven yet
	m.nodes[0].revision = 9
	m.committed = 9
	m.nodes[1] = machine{}
	m.nodes[2] = machine{}
	if err := m.run("bastide restore ENV"); err != nil || m.committed != 9 {
		t.Errorf("%v: %+v", err, m.world)
	}
}

func TestANodeThatWorksIsNotLost(t *testing.T) {
	m := &model{world: newWorld([]string{"running", "running", "running"}, 0, 3)}
	if err := m.run("bastide restore ENV --lost cp-1"); outcome.CodeOf(err) != outcome.Refused || len(m.kills) > 0 {
		t.Errorf("%v: %+v", err, m.world)
	}
}

// A script that means to rescue the cluster might start just after the cluster has recovered.
func TestConfirmRollsAWorkingClusterBackOnlyToNamedData(t *testing.T) {
	working := newWorld([]string{"running", "running", "running"}, 0, 3)

	m := &model{world: working}
	err := m.run("bastide restore ENV --confirm e")
	if outcome.CodeOf(err) != outcome.Refused || m.world != working || len(m.kills) > 0 {
		t.Fatalf("%v: %+v", err, m.world)
	}
	wantWords(t, err.Error(), "the cluster works", "add --snapshot latest")

	for _, flags := range []string{"", "--confirm e --snapshot latest", "--confirm e --snapshot 0"} {
		m = &model{world: working}
		if err := m.run("bastide restore ENV " + flags); err != nil || m.committed != 3 {
			t.Errorf("with %q: %v, revision %d", flags, err, m.committed)
		}
	}

	for i, killed := range m.kills {
		if !killed.record().Cluster.Exists() {
			continue
		}
		for _, flags := range []string{"", "--continue", "--snapshot latest"} {
			next := &model{world: killed}
			if err := next.run("bastide restore ENV --confirm e " + flags); err != nil || next.committed != 3 {
				t.Errorf("with %q after change %d: %v, revision %d", flags, i, err, next.committed)
			}
		}
	}

	m = &model{world: newWorld([]string{"running", "gone", "gone"}, 0, 3)}
	if err := m.run("bastide restore ENV --confirm e"); err != nil || m.committed != 4 {
		t.Errorf("a rescue: %v, revision %d", err, m.committed)
	}
}

// up begins an empty cluster in place of snapshots only if the user says so.
func TestAnEmptyClusterNeedsItsFlag(t *testing.T) {
	m := &model{world: newWorld([]string{"gone"}, 0, 3)}
	if err := m.run("bastide up ENV"); outcome.CodeOf(err) != outcome.Refused {
		t.Errorf("without the flag: %v", err)
	}
	if err := m.run("bastide up ENV --new-cluster"); err != nil || m.status().Cause != problem.None {
		t.Errorf("with it: %v", err)
	}
}

func TestARestoreSkipsBadSnapshotsIfThereIsAnother(t *testing.T) {
	for want, bad := range map[int64]map[int]string{2: {1: "cut"}, 3: {0: "cut", 1: "cut"}} {
		m := &model{world: newWorld([]string{"running"}, 0, 2), bad: bad}
		m.snapshots[1] = kept{revision: 3}
		must(t, m.run("bastide restore ENV"))
		skipped := strings.Contains(strings.Join(m.said, "\n"), "skipping the bad snapshot 1: cut")
		if m.committed != want || skipped != (want == 2) {
			t.Errorf("revision %d, want %d; it said %q", m.committed, want, m.said)
		}
	}
}
