package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rogpeppe/go-internal/txtar"
)

func named(names string) (all []test) {
	for name := range strings.FieldsSeq(names) {
		all = append(all, test{id: id{scenes, stories, name}, source: "first"})
	}
	return all
}

func TestPiecesBeginWithWhatHasNoPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "record")
		if err := os.WriteFile(file, []byte("<<<<<<< a damaged line\n"), 0o600); err != nil {
			t.Fatal(err)
		}

		tests := named("a b c d e")
		for _, want := range []struct {
			commit, sourceOfE string
			results           []result
			played            string
		}{
			{"", "first", []result{passed, passed, passed}, "abc"},
			{"one", "first", []result{passed, failed, skipped}, "abc"},
			{"one", "first", []result{passed, interrupted}, "bd"},
			{"two", "first", []result{passed, passed, passed}, "dec"},
			{"two", "edited", []result{passed, passed, failed}, "eab"},
			{"three", "edited", []result{failed, passed, partial}, "bdc"},
		} {
			var played strings.Builder
			ctx, interrupt := context.WithCancel(t.Context())
			p := piece{length: 5 * time.Minute, parallel: 1, commit: want.commit, record: record(file), out: log.New(io.Discard, "", 0)}
			p.run = func(_ context.Context, next test, _ time.Duration) outcome {
				time.Sleep(2 * time.Minute)
				r := want.results[played.Len()]
				played.WriteString(next.Name)
				if r == interrupted {
					interrupt()
					r = failed
				}
				return outcome{result: r}
			}

			tests[4].source = want.sourceOfE
			err := p.play(ctx, slices.Clone(tests))
			interrupt()
			fails := slices.Contains(want.results, failed) || slices.Contains(want.results, interrupted)
			if played.String() != want.played || (err != nil) != fails {
				t.Errorf("played %s with error %v, want %+v", &played, err, want)
			}
		}

		var out strings.Builder
		err := record(file).summarise(log.New(&out, "", 0), named("a b c d e f"))
		const want = "scenes 1 1 1 0 1 2 failed: test/e2e b, at three on 2000-01-01 oldest pass: test/e2e a, at two"
		if err != nil || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("the summary is (%v):\n%s", err, &out)
		}
	})
}

func TestRunChoosesAsGoDoes(t *testing.T) {
	for pattern, want := range map[string]string{
		"":                                  "TestScenes/a TestScenes/ab TestDisks",
		"Scenes":                            "TestScenes/a TestScenes/ab",
		"^Test(Long)?Scenes$/^(a|c)$|Disks": "TestScenes/a TestDisks",
		"Disks/boot":                        "^TestDisks$/boot",
		"Disks/boot|Disks":                  "TestDisks",
	} {
		chosen, err := filter(named("TestScenes/a TestScenes/ab TestDisks"), pattern)
		var have []string
		for _, one := range chosen {
			have = append(have, cmp.Or(one.only, one.Name))
		}
		if err != nil || strings.Join(have, " ") != want {
			t.Errorf("%q chooses %v (%v), want %s", pattern, have, err, want)
		}
	}
}

func TestASubtestHasToMatchInOneTest(t *testing.T) {
	const out = "--- PASS: TestDisks (0s)\n    --- PASS: TestDisks/boot (0s)\n--- PASS: TestDisksToo (0s)\n"
	p := piece{parallel: 1, record: record(filepath.Join(t.TempDir(), "record")), out: log.New(io.Discard, "", 0)}
	p.run = func(_ context.Context, next test, _ time.Duration) outcome { return judge(next, out) }

	for pattern, fails := range map[string]bool{"TestDisks/boot": false, "TestDisksToo/boot": true} {
		tests, err := filter(named("TestDisks TestDisksToo"), pattern)
		if err != nil {
			t.Fatal(err)
		}
		if err := p.play(t.Context(), tests); (err != nil) != fails {
			t.Errorf("%s ends with the error %v", pattern, err)
		}
	}
}

func TestAClosedPipeInterrupts(t *testing.T) {
	ctx, stop := untilInterrupted()
	defer stop()
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}

	_ = reader.Close()
	_, _ = writer.WriteString("starting")
	_ = writer.Close()
	<-ctx.Done()
}

const repository = `-- go.mod --
module example
-- a/a_test.go --
//go:build soak

package a
import "testing"
 func TestPassesNot(t *testing.T) { t.Error("only its name is similar") }
FUNC TestPasses(t *testing.T) { print("no line break") }
FUNC TestFails(t *testing.T) { t.Error("wrong") }
FUNC TestSkips(t *testing.T) { t.Skip("no charts") }
FUNC TestSkipsAll(t *testing.T) { t.Run("a", TestSkips) }
FUNC TestSkipsSome(t *testing.T) { t.Run("a", TestSkips); t.Run("b", TestPasses) }
FUNC TestHangs(t *testing.T) { select {} }
-- test/e2e/stories_test.go --
package stories
import "testing"
FUNC TestScenes(t *testing.T) { t.Run("played", func(*testing.T) {}) }
-- test/e2e/testdata/scenes/soak/played.txtar --
-- test/e2e/testdata/scenes/soak/forgotten.txtar --
`

func enterRepository(t *testing.T) {
	t.Chdir(t.TempDir())
	// With "func" in this file, the soak tier would take these lines for its own tests.
	if err := txtar.Write(txtar.Parse([]byte(strings.ReplaceAll(repository, "FUNC", "func"))), "."); err != nil {
		t.Fatal(err)
	}
}

func TestRealNodesApplyToShortcuts(t *testing.T) {
	enterRepository(t)
	for _, parts := range [][]string{{"disasters"}, {scenes, realNodes}} {
		tests, err := selection{parts: parts, run: "played", nodes: "real"}.tests()
		if err != nil || fmt.Sprint(tests) != "[real: test/e2e TestScenes/played]" {
			t.Errorf("%v chooses %v (%v)", parts, tests, err)
		}
	}
}

func TestTestsAreFoundAndJudged(t *testing.T) {
	enterRepository(t)
	tests, err := selection{parts: []string{packages, scenes}}.tests()
	if err != nil {
		t.Fatal(err)
	}
	want := []struct {
		result result
		says   string
	}{{failed, "did not run"}, {passed, ""}, {passed, ""}, {failed, "wrong"}, {skipped, "no charts"},
		{skipped, "no charts"}, {partial, "TestSkipsSome/a: no charts"}, {failed, "timed out"}}
	if len(tests) != len(want) {
		t.Fatalf("the tests are %v", tests)
	}
	r := newRunner(t.TempDir(), tests, "")
	for i, next := range tests {
		timeout := entry{}.timeout()
		if next.Name == "TestHangs" {
			timeout = time.Millisecond
		}
		if got := r.run(t.Context(), next, timeout); got.result != want[i].result || !strings.Contains(got.output, want[i].says) {
			t.Errorf("%s %s, want %+v:\n%s", next, got.result, want[i], got.output)
		}
	}
}
