package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// userPages returns the text of each page for users, by its path in the repository. Another test compares the blocks
// of a translation with its original.
func userPages(t *testing.T) map[string]string {
	t.Helper()
	files, err := filepath.Glob(repository + "/docs/*.md")
	succeeds(t, err)

	pages := map[string]string{}
	for _, file := range append(files, repository+"/README.md") {
		if !strings.HasSuffix(file, ".fr.md") {
			text, err := os.ReadFile(file)
			succeeds(t, err)
			pages[strings.TrimPrefix(file, repository+"/")] = string(text)
		}
	}
	return pages
}

func TestAFailingCommandShowsItsOutput(t *testing.T) {
	failing := 0
	for page, text := range userPages(t) {
		blocks := blocksOf(text)
		for i, b := range blocks {
			if !b.isCommands() || !strings.HasPrefix(b.options, "exit=") {
				continue
			}
			failing++
			if i+1 == len(blocks) || !blocks[i+1].isSample() || blocks[i+1].heading != b.heading {
				t.Errorf("%s, %q: a command fails, and the reader cannot see why; add a text block, or remove it",
					page, b.heading)
			}
		}
	}
	if failing == 0 {
		t.Error("no failing command was found, so the marker must have changed")
	}
}
