package main

import (
	"context"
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

func TestPiecesGoThroughAllTestsAndRepeatFailuresFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "record")
		if err := os.WriteFile(file, []byte("a damaged line\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, want := range []struct {
			results        []result
			played, counts string
		}{
			{[]result{passed, failed, skipped}, "abc", "1 passed, 1 failed, 1 skipped, 2 waiting"},
			{[]result{passed, interrupted}, "bd", "1 passed, 0 failed, 0 skipped, 4 waiting"},
			{[]result{passed, passed, passed}, "dea", "3 passed, 0 failed, 0 skipped, 2 waiting"},
			{[]result{passed, passed, passed}, "cbd", "3 passed, 0 failed, 0 skipped, 2 waiting"},
		} {
			var out, played strings.Builder
			ctx, interrupt := context.WithCancel(t.Context())
			p := piece{length: 5 * time.Minute, parallel: 1, record: record(file), out: log.New(&out, "", 0)}
			p.run = func(_ context.Context, next test) (result, string) {
				time.Sleep(2 * time.Minute)
				r := want.results[played.Len()]
				played.WriteString(next.Name)
				if r == interrupted {
					interrupt()
					r = failed
				}
				return r, ""
			}
			err := p.play(ctx, []test{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}, {Name: "e"}})
			interrupt()
			if played.String() != want.played || !strings.HasSuffix(out.String(), want.counts+"\n") || (err == nil) != (want.results[1] == passed) {
				t.Errorf("played %s with error %v, want %+v:\n%s", &played, err, want, &out)
			}
		}
	})
}

const repository = `-- go.mod --
module example
-- a/a_test.go --
//go:build soak

package a
import "testing"
 func TestPassesNot(t *testing.T) { t.Error("only its name is similar") }
FUNC TestPasses(t *testing.T) {}
FUNC TestFails(t *testing.T) { t.Error("wrong") }
FUNC TestSkips(t *testing.T) { t.Skip("no charts") }
-- stories/stories_test.go --
package stories
import "testing"
FUNC TestScenes(t *testing.T) { t.Run("played", func(*testing.T) {}) }
-- stories/testdata/scenes/soak/played.txtar --
-- stories/testdata/scenes/soak/forgotten.txtar --
`

func TestTestsAreFoundAndJudged(t *testing.T) {
	t.Chdir(t.TempDir())
	// With "func" in this file, the soak tier would take these lines for its own tests.
	if err := txtar.Write(txtar.Parse([]byte(strings.ReplaceAll(repository, "FUNC", "func"))), "."); err != nil {
		t.Fatal(err)
	}
	tests, err := listTests([]string{packages, scenes})
	if err != nil {
		t.Fatal(err)
	}
	tests = slices.DeleteFunc(tests, func(next test) bool { return slices.Contains(listDisasters(), next) })
	want := []struct {
		result result
		says   string
	}{{failed, "did not run"}, {passed, ""}, {passed, ""}, {failed, "wrong"}, {skipped, "no charts"}}
	if len(tests) != len(want) {
		t.Fatalf("the tests are %v", tests)
	}
	r := newRunner(t.TempDir(), tests)
	for i, next := range tests {
		if got, output := r.run(t.Context(), next); got != want[i].result || !strings.Contains(output, want[i].says) {
			t.Errorf("%s %s, want %+v:\n%s", next, got, want[i], output)
		}
	}
}
