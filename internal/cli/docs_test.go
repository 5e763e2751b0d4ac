package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var commandInText = regexp.MustCompile("(?m)^ *(bastide [^\n#]+)|`(bastide [^`\n]+)`")

func TestCommandsInTheDocs(t *testing.T) {
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, page := range append(pages, "../../README.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range commandInText.FindAllStringSubmatch(string(text), -1) {
			line := m[1] + m[2]
			if m[1] != "" && !inBlock(string(text), line) {
				continue // a sentence that begins with "bastide"
			}
			found++
			if err := known(line); err != nil {
				t.Errorf("%s: %s: %v", filepath.Base(page), line, err)
			}
		}
	}
	if found < 50 {
		t.Errorf("only %d commands were found", found)
	}
}

// inBlock reports whether a line is in a code block.
func inBlock(text, line string) bool {
	before, _, _ := strings.Cut(text, "\n"+line)
	return strings.Count(before, "\n```")%2 == 1
}

// known fails if a command or one of its options does not exist.
func known(line string) error {
	line, _, _ = strings.Cut(line, " -- ")
	args := strings.Fields(strings.TrimSuffix(line, " --help"))[1:]
	cmd, rest, err := (&app{}).root().Find(args)
	if err != nil {
		return err
	}
	return cmd.ParseFlags(rest)
}
