package compat

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write "+offersFile+" and "+textsFile)

const (
	offersFile    = "testdata/offers.txt" // the documented interface
	updateCommand = "make generate"
)

// offers are facts that a user's script or file can rely on, one a line. A compatible change only adds lines.
type offers map[string]bool

func (o offers) add(format string, args ...any) { o[fmt.Sprintf(format, args...)] = true }

// without lists the lines that other lacks.
func (o offers) without(other offers) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(o)), func(line string) bool { return other[line] })
}

func TestOffersLeaveOnlyWithAnUpgradeStep(t *testing.T) {
	today := offers{}
	code := readCode(t)
	today.commands()
	today.exitCodes(code)
	today.documents(t, code)
	today.metrics(t)
	today.fileFields(t)
	today.fileDefaults()
	today.routes(t)
	today.names(t)

	log := parseChangelog(t, string(read(t, changelogFile)))
	listed := linesOf(t, offersFile)
	promised := deletedSince(t, log.previous)
	maps.Copy(promised, listed)

	if silent := log.unannounced(promised, today); len(silent) > 0 {
		t.Fatalf("bastide no longer offers these lines of %s:\n  %s\nUsers rely on them. Keep them working, or write an "+
			"upgrade step with each name in backquotes into the section %s of %s, and run: %s",
			offersFile, strings.Join(silent, "\n  "), log.version, changelogFile, updateCommand)
	}

	switch differing := slices.Concat(listed.without(today), today.without(listed)); {
	case len(differing) == 0:
	case *update:
		lines := slices.Sorted(maps.Keys(today))
		check(t, os.WriteFile(offersFile, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
	default:
		t.Logf("%s is out of date in these lines:\n  %s\nBefore a release, run: %s",
			offersFile, strings.Join(differing, "\n  "), updateCommand)
	}
}

// deletedSince returns the lines that have left the list since a commit, so that deleting one by hand hides nothing.
func deletedSince(t *testing.T, commit string) offers {
	deleted := offers{}
	for _, command := range [][]string{{"log", "--format=", "--patch", commit + "..HEAD"}, {"diff", "HEAD"}} {
		args := append(command, "--no-color", "--no-ext-diff", "--", offersFile)
		patch, err := exec.CommandContext(t.Context(), "git", args...).Output()
		if err != nil {
			t.Logf("without the history since %s, a line that was deleted by hand goes unnoticed: %v", commit, err)
		}

		for line := range strings.SplitSeq(string(patch), "\n") {
			if offer, isDeleted := strings.CutPrefix(line, "-"); isDeleted && !strings.HasPrefix(offer, "--") {
				deleted[offer] = true
			}
		}
	}
	return deleted
}

func linesOf(t *testing.T, file string) offers {
	t.Helper()
	lines := offers{}
	for line := range strings.Lines(string(read(t, file))) {
		lines[strings.TrimSuffix(line, "\n")] = true
	}
	return lines
}

func read(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(file)
	check(t, err)
	return text
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
