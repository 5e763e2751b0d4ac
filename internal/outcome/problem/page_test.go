package problem

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the entries of docs/problems.md")

const pageFile = "../../../docs/" + page

// The page has a section for each topic. People write its introduction, and the entries after that are the catalogue's.
func TestTheManualHasTheCatalogue(t *testing.T) {
	text, err := os.ReadFile(pageFile)
	if err != nil {
		t.Fatal(err)
	}
	entries := map[Topic]string{}
	for _, cause := range All() {
		entries[cause.Entry().Topic] += entryOnPage(cause.Entry())
	}
	sections := strings.Split(string(text), "\n## ")
	for i, section := range sections {
		title, _, _ := strings.Cut(section, "\n")
		if generated, isTopic := entries[Topic(title)]; isTopic {
			introduction, _, _ := strings.Cut(section, "\n### ")
			sections[i] = introduction + generated
			delete(entries, Topic(title))
		}
	}
	for topic := range entries {
		t.Errorf("docs/%s needs the heading \"## %s\"", page, topic)
	}
	switch want := strings.Join(sections, "\n## "); {
	case *update:
		if err := os.WriteFile(pageFile, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
	case want != string(text):
		t.Errorf("docs/%s differs from the catalogue; run make generate", page)
	}
}

func entryOnPage(e Entry) string {
	facts := fmt.Sprintf("Severity: `%s`.", e.Severity)
	if e.NoAlert {
		facts += " It sends no alert."
	}
	if e.AlertName != "" {
		facts += fmt.Sprintf(" Its alert is named `%s`.", e.AlertName)
	}
	if len(e.OtherNames) > 0 {
		facts += fmt.Sprintf(" It is also called `%s`.", strings.Join(e.OtherNames, "` and `"))
	}
	return fmt.Sprintf("\n### %s\n\n%s %s\n\n**What to do:** %s\n", e.Name, e.Meaning, facts, e.Do)
}
