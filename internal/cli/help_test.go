package cli

import (
	"strings"
	"testing"
)

func TestEveryCommandHasAGroup(t *testing.T) {
	root := Commands()
	root.InitDefaultCompletionCmd()
	for _, c := range root.Commands() {
		if !root.ContainsGroup(c.GroupID) {
			t.Errorf("the help has no place for %s: add it to a group in root.go", c.Name())
		}
	}
}

func TestFormatOfAWrongCommandLine(t *testing.T) {
	for line, want := range map[string]string{
		"plan env":                            "text",
		"plan env -o json":                    "json",
		"plan --bogus -o json":                "json",
		"plan -o json --bogus":                "json",
		"plan -ojson --bogus":                 "json",
		"plan --bogus=1 --output=json":        "json",
		"frobnicate --output json":            "json",
		"plan -h -o json":                     "json",
		"plan -z -o json":                     "json",
		"plan env --output":                   "text",
		"door env --bogus -- kubectl -o json": "text",
		"door env -o json -- kubectl -o yaml": "json",
	} {
		if got := requestedFormat(strings.Fields(line)); got != want {
			t.Errorf("%s: %s, want %s", line, got, want)
		}
	}
}
