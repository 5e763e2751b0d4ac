package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

type result string

const (
	passed      result = "passed"
	failed      result = "failed"
	skipped     result = "skipped"
	partial     result = "partial"   // it has skipped some subtests, and passed the others
	unmatched   result = "unmatched" // it has none of the subtests that -run names
	interrupted result = "interrupted"
)

// record is the path of a file with a sorted line for each test that was played.
type record string

const header = "# Written by make soak; do not edit. make soak-summary summarises it.\n" +
	"# part\tpackage\ttest\tresult\tcommit\tended\tduration\tdigest of its file\treason of a skip\n"

// entry is a result of a test.
type entry struct {
	result result
	commit string
	at     time.Time
	took   time.Duration
	source string
	reason string // why it skipped, wholly or in part
}

// timeout returns the time after which the test counts as hanging. It is generous, because the machine may be slower or
// busier than the one that has recorded the duration.
func (e entry) timeout() time.Duration {
	if e.result != passed {
		return 4 * time.Hour
	}
	return max(30*time.Minute, 5*e.took)
}

type results map[id]entry

// add replaces the entry of a test, unless that would hide a failure. A test that skips, wholly or in part, has not
// shown that the failure is fixed.
func (all results) add(t id, e entry) {
	if all[t].result != failed || e.result == passed || e.result == failed {
		all[t] = e
	}
}

// read ignores all lines that are no entries, and adds the others in the order of their times. So the next run also
// resolves the conflicts of a merge.
func (r record) read() (results, error) {
	text, err := os.ReadFile(string(r))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	entries := map[id][]entry{}
	for line := range strings.Lines(string(text)) {
		if t, e, err := parseLine(line); err == nil {
			entries[t] = append(entries[t], e)
		}
	}

	all := results{}
	for t, history := range entries {
		// Within one second, "failed" sorts last, so the order of a merge's sides cannot hide it.
		slices.SortFunc(history, func(a, b entry) int {
			return cmp.Or(a.at.Compare(b.at), cmp.Compare(b.result, a.result))
		})
		for _, e := range history {
			all.add(t, e)
		}
	}

	return all, nil
}

func parseLine(line string) (t id, e entry, err error) {
	var at, took string
	if _, err := fmt.Sscan(line, &t.Part, &t.Dir, &t.Name, &e.result, &e.commit, &at, &took, &e.source); err != nil {
		return t, e, err
	}

	const columnsBeforeReason = 8
	e.reason = strings.Join(strings.Fields(line)[columnsBeforeReason:], " ")

	if e.at, err = time.Parse(time.RFC3339, at); err == nil {
		e.took, err = time.ParseDuration(took)
	}
	return t, e, err
}

// set adds a result to the file. Neither a kill nor another run at the same time can cost a line.
func (r record) set(t id, e entry) error {
	folder, err := os.Open(filepath.Dir(string(r)))
	if err != nil {
		return err
	}
	defer func() { _ = folder.Close() }()
	if err := syscall.Flock(int(folder.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("locking the folder of %s: %w", r, err)
	}

	all, err := r.read()
	if err != nil {
		return err
	}
	all.add(t, e)

	next := string(r) + ".new"
	if err := os.WriteFile(next, []byte(all.String()), 0o644); err != nil {
		return err
	}
	return os.Rename(next, string(r))
}

func (all results) String() string {
	var lines []string
	for t, e := range all {
		fields := []string{t.Part, t.Dir, t.Name, string(e.result), e.commit, e.at.UTC().Format(time.RFC3339),
			e.took.String(), e.source}
		if e.reason != "" {
			fields = append(fields, strings.Join(strings.Fields(e.reason), " "))
		}
		lines = append(lines, strings.Join(fields, "\t")+"\n")
	}

	slices.Sort(lines)
	return header + strings.Join(lines, "")
}
