package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Each command is either destructive or harmless, so a new one that deletes something has to get a row.
func TestTheManualSaysWhatProtectsEachDestructiveCommand(t *testing.T) {
	const heading = "## What an old checkout can delete\n"
	page := filepath.Join(repository, "docs", "develop", "storage.md")
	text, err := os.ReadFile(page)
	succeeds(t, err)
	_, section, _ := strings.Cut(string(text), heading)
	section, _, _ = strings.Cut(section, "\n#")

	var listed []string
	for _, row := range regexp.MustCompile("(?m)^\\| (`.+`) \\| [^|]+ \\| [^|]+ \\|$").FindAllStringSubmatch(section, -1) {
		listed = append(listed, strings.Split(strings.ReplaceAll(row[1], "`", ""), ", ")...)
	}

	for _, command := range destructive {
		if !slices.Contains(listed, command) {
			t.Errorf("say what bastide %s deletes, and what protects that, in docs/develop/storage.md under %s", command, heading)
		}
	}
	for _, command := range listed {
		if !slices.Contains(destructive, command) {
			t.Errorf("docs/develop/storage.md lists bastide %s, which is not in destructive", command)
		}
	}
}
