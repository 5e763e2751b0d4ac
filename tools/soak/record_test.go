package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestOnlyAPassReplacesAFailure(t *testing.T) {
	test := named("TestOther")[0].id

	for _, c := range []struct {
		played []result
		counts int // the index of the result that is kept
	}{
		{[]result{failed, skipped}, 0},
		{[]result{failed, partial}, 0},
		{[]result{failed, failed}, 1},
		{[]result{failed, skipped, passed}, 2},
		{[]result{failed, passed, skipped}, 2},
		{[]result{passed, failed, skipped}, 1},
		{[]result{skipped, failed}, 1},
	} {
		file := record(filepath.Join(t.TempDir(), "record"))
		var entries []entry
		var sides []string
		for i, r := range c.played {
			e := entry{result: r, commit: "one", at: time.Unix(int64(i), 0).UTC(), source: "first"}
			entries = append(entries, e)
			sides = append(sides, results{test: e}.String())

			if err := file.set(test, e); err != nil {
				t.Fatal(err)
			}
		}

		want := entries[c.counts]
		if all, err := file.read(); err != nil || all[test] != want {
			t.Errorf("after %v, the record has %+v (%v), want %+v", c.played, all[test], err, want)
		}
		expectMerged(t, sides, test, want)
	}
}

func TestAFailureOutlastsAPassOfTheSameSecond(t *testing.T) {
	test := named("TestOther")[0].id
	failure := entry{result: failed, commit: "one", at: time.Unix(0, 0).UTC(), source: "first"}
	pass := failure
	pass.result = passed

	expectMerged(t, []string{results{test: failure}.String(), results{test: pass}.String()}, test, failure)
}

// expectMerged reads a record that has all sides of a conflict, in both orders.
func expectMerged(t *testing.T, sides []string, test id, want entry) {
	t.Helper()

	for range 2 {
		file := filepath.Join(t.TempDir(), "record")
		text := strings.Join(sides, "=======\n")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		if all, err := record(file).read(); err != nil || all[test] != want {
			t.Errorf("got %+v (%v), want %+v from:\n%s", all[test], err, want, text)
		}
		slices.Reverse(sides)
	}
}
