// Command lint finds statements that do several things at once, for which golangci-lint has no rule:
//
//   - a statement in the head of an if or a switch, whose result the condition does not ask about;
//   - an assignment of three values or more, or of two of which one has a call.
//
// It also finds expressions whose order a reader has to guess:
//
//   - && mixed with || without brackets;
//   - cmp.Or with a later argument that takes a context, which looks as if an earlier error would stop that call.
//
// Like that linter, it reads only the lines that are newer than a commit, with one commit for each group of rules:
//
//	go run ./lint STATEMENTS EXPRESSIONS
package main

import (
	"fmt"
	"go/ast"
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
	if len(os.Args) != 3 {
		log.Fatal("usage: go run ./lint COMMIT COMMIT")
	}

	if report(os.Args[1], findings)+report(os.Args[2], unclearExpressions) > 0 {
		os.Exit(1)
	}
}

// report prints what some rules find in the lines that are newer than a commit, and returns the count.
func report(commit string, rules func(*ast.File) []finding) (count int) {
	diff, err := exec.Command("git", "diff", "--find-renames", "--unified=0", "--no-prefix", "--no-color", "--no-ext-diff",
		commit, "--", "*.go").Output()
	if err != nil {
		log.Fatalf("git diff %s: %v", commit, err)
	}
	added := addedLines(string(diff))
	untracked, err := exec.Command("git", "ls-files", "--others", "--exclude-standard", "--", "*.go").Output()
	if err != nil {
		log.Fatalf("git ls-files: %v", err)
	}
	for name := range strings.Lines(string(untracked)) {
		added[strings.TrimSpace(name)] = nil // all its lines are new
	}
	for _, name := range slices.Sorted(maps.Keys(added)) {
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, name, nil, parser.SkipObjectResolution)
		if err != nil {
			log.Fatal(err)
		}
		for _, f := range rules(file) {
			if at := set.Position(f.at); added[name] == nil || added[name][at.Line] {
				fmt.Printf("%s: %s\n", at, f.text)
				count++
			}
		}
	}
	return count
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
