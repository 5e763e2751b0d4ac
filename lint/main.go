// Command lint finds statements that do several things at once, for which golangci-lint has no rule:
//
//   - a statement in the head of an if or a switch, whose result the condition does not ask about;
//   - an assignment of three values or more, or of two of which one has a call.
//
// Like that linter, it reads only the lines that are newer than a commit:
//
//	go run ./lint COMMIT
package main

import (
	"fmt"
	"go/parser"
	"go/token"
	"log"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: go run ./lint COMMIT")
	}
	diff, err := exec.Command("git", "diff", "--find-renames", "--unified=0", "--no-prefix", "--no-color", "--no-ext-diff",
		os.Args[1], "--", "*.go").Output()
	if err != nil {
		log.Fatalf("git diff %s: %v", os.Args[1], err)
	}
	added := addedLines(string(diff))
	untracked, err := exec.Command("git", "ls-files", "--others", "--exclude-standard", "--", "*.go").Output()
	if err != nil {
		log.Fatalf("git ls-files: %v", err)
	}
	for name := range strings.Lines(string(untracked)) {
		added[strings.TrimSpace(name)] = nil // all its lines are new
	}
	failed := false
	for _, name := range slices.Sorted(maps.Keys(added)) {
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, name, nil, parser.SkipObjectResolution)
		if err != nil {
			log.Fatal(err)
		}
		for _, f := range findings(file) {
			if at := set.Position(f.at); added[name] == nil || added[name][at.Line] {
				fmt.Printf("%s: %s\n", at, f.text)
				failed = true
			}
		}
	}
	if failed {
		os.Exit(1)
	}
}

var hunk = regexp.MustCompile(`^@@ -\S+ \+(\d+)`)

// addedLines lists the numbers of the lines that a diff without context adds, by file.
func addedLines(diff string) map[string]map[int]bool {
	added := map[string]map[int]bool{}
	var file string
	var number int
	for line := range strings.Lines(diff) {
		if name, ok := strings.CutPrefix(line, "+++ "); ok {
			file = strings.TrimSpace(name)
		} else if m := hunk.FindStringSubmatch(line); m != nil {
			number, _ = strconv.Atoi(m[1])
		} else if strings.HasPrefix(line, "+") {
			if added[file] == nil {
				added[file] = map[int]bool{}
			}
			added[file][number] = true
			number++
		}
	}
	return added
}
