package estate

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// offers finds the values that a hint tells its reader to write.
var offers = []*regexp.Regexp{
	regexp.MustCompile(`(?:write|choose|take) one of ([^ ,]+(?:, [^ ,]+)*)$`),
	regexp.MustCompile(`^did you mean ([^ ?]+)\?$`),
	regexp.MustCompile(`put it in quotes: (".*")$`),
	regexp.MustCompile(`^write ([^ ]+)$`),
	regexp.MustCompile(`such as ([^ ,;]+)(?:,|;|$)`),
	regexp.MustCompile(`such as [^ ]+ or ([^ ,;]+)$`),
	regexp.MustCompile(`^write ([^ ]+) for the range`),
	regexp.MustCompile(`^write (\d+GB) or (\d+GB)$`),
}

func offered(hint string) []string {
	var out []string
	for _, form := range offers {
		if m := form.FindStringSubmatch(hint); m != nil {
			for _, group := range m[1:] {
				out = append(out, strings.Split(group, ", ")...)
			}
		}
	}
	return slices.Compact(out)
}

// A value that a hint offers is accepted.
func TestHintsAreAccepted(t *testing.T) {
	full, err := os.ReadFile("testdata/valid/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string][]byte{}
	files, _ := filepath.Glob("testdata/invalid/*.yaml")
	for _, file := range files {
		if texts[file], err = os.ReadFile(file); err != nil {
			t.Fatal(err)
		}
	}
	for _, m := range append(mutations, mutation{at: "scaleway.zones[0]", value: "fr-par-9"}, mutation{at: "kubernetes.version", value: "1.35"}) {
		texts[m.at+": "+m.value] = mutate(t, full, m.at, m.value)
	}
	tried := 0
	for name, text := range texts {
		for _, p := range problemsOf(text) {
			if strings.Contains(p.What, "key") || strings.Contains(p.What, "setting's name") || strings.HasPrefix(p.Path, "talos.patches") || strings.HasPrefix(p.Hint, "add ") {
				continue // the hint is about a key and not about its value
			}
			for _, value := range offered(p.Hint) {
				tried++
				for _, again := range problemsOf(rewritten(t, text, p.Path, value)) {
					taken := strings.HasPrefix(again.What, "repeats") || strings.Contains(again.What, "is also the name of") // an example can be in use
					if again.Path == p.Path && !taken {
						t.Errorf("%s:\n     %s\nthen %s", name, p, again)
					}
				}
			}
		}
	}
	if tried < 100 {
		t.Errorf("only %d values were tried", tried)
	}
}

func problemsOf(text []byte) Problems {
	_, err := Parse("x.yaml", text)
	problems, _ := err.(Problems)
	return problems
}

// rewritten puts a value where a path leads.
func rewritten(t *testing.T, text []byte, path, value string) []byte {
	t.Helper()
	var doc, replacement yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal([]byte(value), &replacement); err != nil {
		t.Fatalf("%s: %v", value, err)
	}
	at := doc.Content[0]
	for _, step := range pathSteps(path) {
		at = at.Content[slotOf(at, step)]
	}
	*at = *replacement.Content[0]
	out, err := yaml.Marshal(&doc)
	if err != nil {
		t.Fatal(err)
	}
	return out
}
