// Command testreport turns the events of go test -json into a short report. It prints each package and each scene
// as it ends, the output of what failed, and at the end the slowest tests and each skipped test or subtest with its
// reason. It fails if a test failed or none ran.
//
//	go test -json ./... | go run ./tools/testreport
package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"log"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

func main() {
	log.SetFlags(0)
	if err := summarize(os.Stdin, os.Stdout); err != nil {
		log.Fatal(err)
	}
}

const repeatHint = "\nTo repeat one: go test ./FOLDER -run NAME, with -tags cluster for that tier"

// event is a line of go test -json. See go doc cmd/test2json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

// players are the tests that only start scripts. Their scripts count in their place.
var players = []string{"TestStories", "TestScenes", "TestLongScenes"}

// counts says whether an event is about a test function or a script, and not about a row of a table.
func (e event) counts() bool {
	function, _, sub := strings.Cut(e.Test, "/")
	return sub == slices.Contains(players, function)
}

func (e event) name() string {
	return strings.TrimSpace(strings.TrimPrefix(e.Package, "bastide/") + " " + e.Test)
}

type report struct {
	out     *log.Logger
	output  map[string]map[string][]string // of what has not ended, by package and test
	ended   []event
	results map[string]int // by action
	failed  []string
	skipped []string // each with its reason
}

func summarize(in io.Reader, out io.Writer) error {
	r := report{out: log.New(out, "", 0), output: map[string]map[string][]string{}, results: map[string]int{}}
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 64<<20)
	for lines.Scan() {
		var e event
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			r.out.Print(lines.Text())
			continue
		}
		r.add(e)
	}
	for _, name := range slices.Sorted(maps.Keys(r.output)) { // go test was killed
		r.endPackage(event{Action: "fail", Package: name})
	}
	r.printSlowest()
	if len(r.skipped) > 0 {
		r.out.Print("\nSkipped:\n  ", strings.Join(r.skipped, "\n  "))
	}
	r.out.Printf("\n%d passed, %d failed, %d skipped", r.results["pass"], r.results["fail"], len(r.skipped))
	switch {
	case len(r.failed) > 0:
		return errors.New("FAIL " + strings.Join(r.failed, "\nFAIL ") + repeatHint)
	case len(r.results) == 0:
		return errors.New("no test ran")
	}
	return lines.Err()
}

func (r *report) add(e event) {
	switch e.Action {
	case "build-output":
		r.out.Print(e.Output)
	case "output":
		if r.output[e.Package] == nil {
			r.output[e.Package] = map[string][]string{}
		}
		r.output[e.Package][e.Test] = append(r.output[e.Package][e.Test], e.Output)
	case "pass", "fail", "skip":
		if e.Test == "" {
			r.endPackage(e)
		} else {
			r.endTest(e)
		}
	}
}

func (r *report) endTest(e event) {
	switch {
	case e.Action == "fail":
		r.out.Print(strings.Join(r.output[e.Package][e.Test], ""))
		r.noteFailure(e)
	case e.Action == "skip":
		r.skipped = append(r.skipped, e.name()+": "+skipReason(r.output[e.Package][e.Test]))
	case strings.Contains(e.Test, "Scenes/"):
		r.out.Printf("%s\t%s\t%.0fs", e.Action, e.name(), e.Elapsed)
	}
	delete(r.output[e.Package], e.Test)
	if e.counts() {
		r.results[e.Action]++
		r.ended = append(r.ended, e)
	}
}

// noteFailure lists a failed test or package, unless one of its own tests is the reason.
func (r *report) noteFailure(e event) {
	own := e.name() + "/"
	if e.Test == "" {
		own = e.name() + " "
	}
	if !slices.ContainsFunc(r.failed, func(name string) bool { return strings.HasPrefix(name, own) }) {
		r.failed = append(r.failed, e.name())
	}
}

// logLine is the first line of a message of a test, after its file and line.
var logLine = regexp.MustCompile(`^\s+(\S+\.go):\d+: (.+)`)

// skipReason is the last message of a skipped test. A script logs its transcript even after that.
func skipReason(output []string) string {
	for _, line := range slices.Backward(output) {
		if m := logLine.FindStringSubmatch(line); m != nil && m[1] != "testscript.go" {
			return m[2]
		}
	}
	return "it gives no reason"
}

func (r *report) endPackage(e event) {
	output := r.output[e.Package]
	delete(r.output, e.Package)
	switch own := output[""]; {
	case e.Action == "fail":
		// A panic or a time-out leaves tests that never end, and one of them has the stacks.
		for _, test := range slices.Sorted(maps.Keys(output)) {
			r.out.Print(strings.Join(output[test], ""))
		}
		r.noteFailure(e)
	case e.Action == "pass" && len(own) > 0:
		verdict := own[len(own)-1]
		r.out.Print(verdict)
		if strings.Contains(verdict, "(cached)") { // its tests took no time in this run
			r.ended = slices.DeleteFunc(r.ended, func(test event) bool { return test.Package == e.Package })
		}
	}
}

func (r *report) printSlowest() {
	slow := slices.DeleteFunc(r.ended, func(e event) bool { return e.Elapsed < 5 })
	if len(slow) == 0 {
		return
	}
	slices.SortStableFunc(slow, func(a, b event) int { return cmp.Compare(b.Elapsed, a.Elapsed) })
	r.out.Print("\nThe slowest tests:")
	for _, e := range slow[:min(len(slow), 20)] {
		r.out.Printf("%5.0fs  %s", e.Elapsed, e.name())
	}
}
