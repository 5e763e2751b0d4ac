package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"
)

type result string

const (
	passed      result = "passed"
	failed      result = "failed"
	skipped     result = "skipped"
	interrupted result = "interrupted"
)

// record is a file with a line of JSON for each test that was played. Lines are only appended, so a killed run
// keeps what it has done, and several checkouts can share the file.
type record string

type entry struct {
	test
	Result  result    `json:"result"`
	At      time.Time `json:"at"`
	Seconds float64   `json:"seconds"`
}

func (r record) add(e entry) error {
	f, err := os.OpenFile(string(r), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(f).Encode(e), f.Close())
}

// sortOldestFirst orders tests by their last pass. A skipped test also goes to the end of the queue, because it
// would otherwise begin every piece on a machine that cannot play it.
func (r record) sortOldestFirst(tests []test) error {
	text, err := os.ReadFile(string(r))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	last := map[test]time.Time{}
	for line := range bytes.Lines(text) {
		var e entry
		// A damaged line only lets its test come earlier.
		if json.Unmarshal(line, &e) == nil && e.Result != failed {
			last[e.test] = e.At
		}
	}
	slices.SortStableFunc(tests, func(a, b test) int { return last[a].Compare(last[b]) })
	return nil
}
