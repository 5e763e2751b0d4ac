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
// Like that linter, it reads only the lines that are newer than a commit:
//
//	go run ./tools/lint COMMIT
//
// The rule on brackets also reads all lines of the files that were created after that commit.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"maps"
	"os"
	"slices"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: go run ./tools/lint COMMIT")
	}

	lines := linesSince(os.Args[1])
	count := report(lines, findings)
	count += report(lines, hiddenSequences)
	count += report(maps.Clone(lines).withFilesSince(os.Args[1]), missingBrackets)
	if count > 0 {
		os.Exit(1)
	}
}

// report prints what a rule finds in some lines, and returns the count.
func report(lines scope, rule func(*ast.File) []finding) (count int) {
	for _, name := range slices.Sorted(maps.Keys(lines)) {
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, name, nil, parser.SkipObjectResolution|parser.ParseComments)
		if err != nil {
			log.Fatal(err)
		}

		for _, f := range rule(file) {
			if at := set.Position(f.at); lines[name] == nil || lines[name][at.Line] {
				fmt.Printf("%s: %s\n", at, f.text)
				count++
			}
		}
	}

	return count
}
