// Command quoted names the scripts that quote a message which a change has removed. Most of them run only in the soak
// tier, so they would fail long after that change.
//
//	go run ./tools/quoted BASE
//
// It compares phrases of three words in the string literals of the changed files, so it is a hint, and never fails.
package main

import (
	"fmt"
	"go/scanner"
	"go/token"
	"log"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: go run ./tools/quoted BASE")
	}
	base := os.Args[1]

	var before, after []string
	for _, file := range files("diff", "--name-only", "--no-renames", "--diff-filter=MD", base, "--", "internal/*.go") {
		before = append(before, git("show", base+":"+file))
	}
	for _, file := range files("ls-files", "--cached", "--others", "--exclude-standard", "internal/*.go") {
		after = append(after, read(file))
	}

	removed := removedPhrases(before, after)
	for _, file := range files("ls-files", "stories/testdata/*.txtar") {
		for _, found := range quotes(read(file), removed) {
			fmt.Printf("%s:%s, which no message contains any more\n", file, found)
		}
	}
}

func git(args ...string) string {
	cmd := exec.Command("git", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		log.Fatalf("git %s: %v", args[0], err)
	}
	return string(out)
}

// files returns the files that a command of git lists, without Go's tests.
func files(command string, args ...string) (all []string) {
	for file := range strings.SplitSeq(git(append([]string{command, "-z"}, args...)...), "\x00") {
		if file != "" && !strings.HasSuffix(file, "_test.go") {
			all = append(all, file)
		}
	}
	return all
}

// read returns nothing for a deleted file.
func read(file string) string {
	text, err := os.ReadFile(file)
	if err != nil && !os.IsNotExist(err) {
		log.Fatal(err)
	}
	return string(text)
}

// removedPhrases returns the phrases that only the first of two sets of Go files contains.
func removedPhrases(before, after []string) map[string]bool {
	removed := map[string]bool{}
	for _, phrase := range phrasesOfLiterals(before) {
		removed[phrase] = true
	}
	for _, phrase := range phrasesOfLiterals(after) {
		delete(removed, phrase)
	}
	return removed
}

// phrasesOfLiterals joins the literals that are added to each other, so that a new line break removes nothing.
func phrasesOfLiterals(sources []string) (all []string) {
	for _, source := range sources {
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile("", -1, len(source)), []byte(source), nil, 0)

		message := ""
		for _, kind, literal := s.Scan(); kind != token.EOF; _, kind, literal = s.Scan() {
			if kind == token.STRING {
				text, _ := strconv.Unquote(literal) // the compiler reports a broken one
				message += text
			} else if kind != token.ADD && message != "" {
				all = append(all, phrases(message)...)
				message = ""
			}
		}
	}
	return all
}

var word = regexp.MustCompile(`[%\w-]+`)

func phrases(text string) (all []string) {
	const length = 3
	words := word.FindAllString(text, -1)
	for i := length; i <= len(words); i++ {
		all = append(all, strings.Join(words[i-length:i], " "))
	}
	return all
}

// quotes describes each line of a script that contains one of some phrases, apart from comments.
func quotes(script string, removed map[string]bool) (found []string) {
	for i, line := range strings.Split(script, "\n") {
		for _, phrase := range phrases(line) {
			if removed[phrase] && !strings.HasPrefix(line, "#") {
				found = append(found, fmt.Sprintf("%d: quotes %q", i+1, phrase))
				break
			}
		}
	}
	return found
}
