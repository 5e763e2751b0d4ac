//go:build soak

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
)

// For every kill: up is killed at its nth change and repeated, and the estate is compared
// with one that was never killed. Then destroy is killed at its mth change and repeated.
func TestKilledAtEveryChange(t *testing.T) {
	t.Parallel()
	little := untouched(t, small)
	lives := little.lives(func(string) bool { return true })
	large := untouched(t, plain(t))
	known := map[string]bool{}
	for _, op := range slices.Concat(little.up.operations, little.destroy.operations) {
		known[op] = true
	}
	lives = append(lives, large.lives(func(op string) bool { return strings.HasPrefix(op, "RPC ") || !known[op] })...)
	var ups, downs atomic.Int64
	t.Run("lives", func(t *testing.T) {
		for _, l := range lives {
			t.Run(fmt.Sprintf("%s up %s, destroy %s", l.of.estate.Name, l.up, l.destroy), func(t *testing.T) {
				t.Parallel()
				up, down := l.live(t)
				ups.Add(int64(up))
				downs.Add(int64(down))
			})
		}
	})
	if ups.Load() == 0 || downs.Load() == 0 {
		t.Errorf("%d kills hit up and %d destroy", ups.Load(), downs.Load())
	}
	t.Logf("up: %d kills survived, destroy: %d kills survived (in %d lives)", ups.Load(), downs.Load(), len(lives))
}

// tortured is an estate and the calls of a run without kills.
type tortured struct {
	dir         string
	estate      *estate.Estate
	raised      string // the census when it stood
	up, destroy span
}

// span has the changes of a command, call by call, and the minimum number of them, without
// refused ones.
type span struct {
	operations []string
	least      int
}

func spanOf(calls int, log []logged) span {
	s := span{least: calls}
	seen := map[string]int{}
	for _, l := range log {
		op := l.operation()
		s.operations = append(s.operations, op)
		seen[op]++
		// The number of lock renewals and journal writes depends on the time.
		again := seen[op] > 1 && (strings.HasSuffix(op, " /bucket/lock.json") || strings.HasSuffix(op, " /bucket/journal/*"))
		if l.refused() || again {
			s.least--
		}
	}
	return s
}

// untouched runs up and destroy without kills.
func untouched(t *testing.T, dir string) (x *tortured) {
	t.Helper()
	if !t.Run("untouched", func(t *testing.T) { x = measure(t, dir) }) {
		t.FailNow()
	}
	return x
}

func measure(t *testing.T, dir string) *tortured {
	p, e := performOn(t, dir)
	empty := census(t, p)
	x := &tortured{dir: dir, estate: e}
	calls := strike(t, p, kill{}, "up", p.Stage.Env, "--yes").changes
	log := changes(t, p)
	x.up = spanOf(calls, log)
	x.raised = census(t, p)
	calls = strike(t, p, kill{}, wipe(p, e)...).changes
	x.destroy = spanOf(calls, changes(t, p)[len(log):])
	nothingLeft(t, p, empty)
	t.Logf("%s: up makes %d changes, destroy %d", e.Name, len(x.up.operations), len(x.destroy.operations))
	return x
}

// life is one kill of up and one of destroy.
type life struct {
	of          *tortured
	up, destroy kill
}

// lives have a kill before and after each chosen change of up and of destroy. The shorter
// list repeats.
func (x *tortured) lives(chosen func(operation string) bool) []life {
	kills := func(s span) (out []kill) {
		for i, op := range s.operations {
			if chosen(op) {
				out = append(out, kill{nth: i + 1, when: "before"}, kill{nth: i + 1, when: "after"})
			}
		}
		return out
	}
	ups, downs := kills(x.up), kills(x.destroy)
	var out []life
	for i := range max(len(ups), len(downs)) {
		out = append(out, life{x, ups[i%len(ups)], downs[i%len(downs)]})
	}
	return out
}

// live runs a life and returns how many kills hit up and destroy.
func (l life) live(t *testing.T) (ups, downs int) {
	p, e := performOn(t, l.of.dir)
	empty := census(t, p)
	if l.hit(t, p, l.up, l.of.up, "up", p.Stage.Env, "--yes") {
		ups++
	}
	play(t, p, 0, "up", p.Stage.Env, "--yes")
	play(t, p, 0, "plan", p.Stage.Env, "--exit-code")
	wholeOnce(t, p, e)
	oneBootstrap(t, p)
	if now := census(t, p); now != l.of.raised {
		t.Errorf("the region holds\n%s\nand without a kill\n%s", now, l.of.raised)
	}
	if l.hit(t, p, l.destroy, l.of.destroy, wipe(p, e)...) {
		downs++
	}
	play(t, p, 0, wipe(p, e)...)
	nothingLeft(t, p, empty)
	return ups, downs
}

// hit kills a command and says whether that happened. It may fail only if the run without
// kills reached the change because calls of it were refused.
func (l life) hit(t *testing.T, p *rehearsal.Play, k kill, usual span, command ...string) bool {
	t.Helper()
	s := strike(t, p, k, command...)
	switch {
	case s.killed:
	case k.nth > usual.least:
		t.Logf("%s was through after %d changes, fewer being refused: no kill %s", command[0], s.changes, k)
	default:
		t.Errorf("%s was through after %d changes and was not killed %s", command[0], s.changes, k)
	}
	return s.killed
}

// If a build is killed at every change and repeated, there is one image in the end. The
// last run finds it and writes nothing.
func TestKilledImageBuildAtEveryChange(t *testing.T) {
	t.Parallel()
	p, e := stageImage(t, "qcow2")
	empty := census(t, p)
	kills := 0
	for _, when := range []string{"before", "after"} {
		for nth := 1; ; nth++ {
			s := strike(t, p, kill{nth, when, ""}, "image", "build", p.Stage.Env, "--yes")
			if !s.killed {
				if nth < 10 {
					t.Errorf("a build makes %d changes only", nth-1)
				}
				play(t, p, 0, wipe(p, e)...)
				break
			}
			kills++
			play(t, p, 0, "image", "build", p.Stage.Env, "--yes")
			oneImage(t, p)
			before := len(changes(t, p))
			play(t, p, 0, "image", "build", p.Stage.Env, "--yes")
			if after := changes(t, p); len(after) != before {
				t.Errorf("killed %s change %d: a build with nothing to do wrote %v", when, nth, after[before:])
			}
			play(t, p, 0, wipe(p, e)...)
			if left := census(t, p); left != empty {
				t.Fatalf("killed %s change %d, left:\n%s", when, nth, left)
			}
		}
	}
	t.Logf("image build: %d kills survived", kills)
}
