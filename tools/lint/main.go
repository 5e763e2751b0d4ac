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
// It reads the files that were created after a commit:
//
//	go run ./tools/lint COMMIT
package main

import (
	"fmt"
	"go/parser"
	"go/token"
	"log"
	"os"
	"slices"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: go run ./tools/lint COMMIT")
	}

	found := false
	for _, name := range filesSince(os.Args[1]) {
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, name, nil, parser.SkipObjectResolution)
		if err != nil {
			log.Fatal(err)
		}

		for _, f := range slices.Concat(findings(file), hiddenSequences(file), missingBrackets(file)) {
			fmt.Printf("%s: %s\n", set.Position(f.at), f.text)
			found = true
		}
	}
	if found {
		os.Exit(1)
	}
}
