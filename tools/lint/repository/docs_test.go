package repository

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// Stories run the commands of the English pages. The French ones must have the same, in the same order.
func TestFrenchPagesHaveTheSameCommands(t *testing.T) {
	t.Chdir(root)
	for _, page := range []string{"README", "docs/getting-started"} {
		english, french := commandsOf(read(t, page+".md")), commandsOf(read(t, page+".fr.md"))
		if len(english) < 10 {
			t.Errorf("only %d commands were found in %s.md", len(english), page)
		}
		english, french = append(english, "its end"), append(french, "its end")
		for i := range english {
			if english[i] != french[i] {
				t.Errorf("%s.md has %q where %[1]s.fr.md has %[3]q; change both", page, english[i], french[i])
				break
			}
		}
	}
}

var (
	comment       = regexp.MustCompile(`\s+# .*`)
	commandInText = regexp.MustCompile("`(bastide|make|scw) [^`]+`")
)

// commandsOf lists the lines of code blocks without their comments, and the commands in sentences.
func commandsOf(page string) (commands []string) {
	inBlock := false
	for line := range strings.SplitSeq(page, "\n") {
		switch {
		case strings.HasPrefix(line, "```"):
			inBlock = !inBlock
		case inBlock:
			commands = append(commands, comment.ReplaceAllString(line, ""))
		default:
			commands = append(commands, commandInText.FindAllString(line, -1)...)
		}
	}
	return commands
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
