package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	pageLine   = regexp.MustCompile(`(?m)^(?:\[\S+\] )*page (\S+)(.*)$`)
	scriptWord = regexp.MustCompile(`'(?:[^']|'')*'|\S+`)
)

// headingsIn reads the arguments that follow the page in a script's line.
func headingsIn(arguments string) (headings []string) {
	for _, quoted := range scriptWord.FindAllString(arguments, -1) {
		headings = append(headings, strings.ReplaceAll(strings.Trim(quoted, "'"), "''", "'"))
	}
	return headings
}

// playedParts returns the pages that scripts play whole, and the sections that they play as PAGE#HEADING.
func playedParts(t *testing.T) map[string]bool {
	played := map[string]bool{}
	for _, dir := range []string{quickScripts, clusterScenes, longScenes, soakScenes, tofuScenes} {
		scripts, err := filepath.Glob(dir + "/*.txtar")
		succeeds(t, err)
		for _, script := range scripts {
			text, err := os.ReadFile(script)
			succeeds(t, err)
			for _, line := range pageLine.FindAllStringSubmatch(string(text), -1) {
				page := line[1]
				headings := headingsIn(line[2])
				if len(headings) == 0 {
					played[page] = true
				}
				for _, heading := range headings {
					played[page+"#"+heading] = true
				}
			}
		}
	}
	return played
}

func TestEverySampleIsPlayed(t *testing.T) {
	played := playedParts(t)
	files, err := filepath.Glob(repository + "/docs/*.md")
	succeeds(t, err)
	for _, file := range append(files, repository+"/README.md") {
		page := strings.TrimPrefix(file, repository+"/")
		if strings.HasSuffix(page, ".fr.md") { // another test compares it with its original
			continue
		}
		text, err := os.ReadFile(file)
		succeeds(t, err)
		hasCommands := map[string]bool{}
		for _, b := range blocksOf(string(text)) {
			hasCommands[b.heading] = hasCommands[b.heading] || b.isCommands()
			switch {
			case b.language == "console":
				t.Errorf("%s, %q: write an sh block and a text block, so that a scene can check the output", page, b.heading)
			case !b.isSample():
			case b.body == "":
				t.Errorf("%s, %q: the sample is empty; make samples writes it", page, b.heading)
			case !hasCommands[b.heading]:
				t.Errorf("%s, %q: no sh block of this section comes before the sample", page, b.heading)
			case !played[page] && !played[page+"#"+b.heading]:
				t.Errorf("%s, %q: no script plays this section, so its sample can go stale", page, b.heading)
			}
		}
	}
}

func TestAnExcerptMarksWhatItLeavesOut(t *testing.T) {
	const output = "\nplan\n  one\n  two\n\nprice: 3 euros  \ndone\n"
	for addresses, want := range map[string]string{
		"":                "plan\n  one\n  two\n\nprice: 3 euros\ndone\n",
		"1; /^price/,$":   "plan\n...\nprice: 3 euros\ndone\n",
		"/one|two/; /^d/": "...\n  one\n  two\n...\ndone\n",
	} {
		if got, err := excerpt(output, addresses); err != nil || got != want {
			t.Errorf("%q selects %q (%v), want %q", addresses, got, err, want)
		}
	}
	if _, err := excerpt(output, "1; /gone/"); err == nil {
		t.Error("an address that selects nothing is no error")
	}
}

func TestASampleMayDifferOnlyInWhatVaries(t *testing.T) {
	const shown = "created web-1  in 3.2s at 127.1.2.3\nprice: 1.90 euros for 20 GB\n"
	for printed, want := range map[string]bool{
		"created web-1 in 1m10s at 127.9.9.9\nprice: 1.90 euros for 20 GB\n": true,
		"created web-2 in 3.2s at 127.1.2.3\nprice: 1.90 euros for 20 GB\n":  false,
		"created web-1 in 3.2s at 127.1.2.3\nprice: 1.95 euros for 20 GB\n":  false,
		"created web-1 in 3.2s at 127.1.2.3\nprice: 1.90 euros for 30 GB\n":  false,
		"created web-1 in 3.2s at 127.1.2.3 price: 1.90 euros for 20 GB\n":   false,
	} {
		if got, err := sameSample(shown, printed, ""); err != nil || got != want {
			t.Errorf("%q counts as the same: %v (%v), want %v", printed, got, err, want)
		}
	}
}
