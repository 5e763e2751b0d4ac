package cli_test

import (
	"encoding/json"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

func TestExplain(t *testing.T) {
	t.Chdir(t.TempDir()) // there is no environment here
	for _, c := range []struct {
		line        string
		code        outcome.Code
		want, wrong string
	}{
		{"explain", outcome.Done, "\n  controlPlane <object>\n", "healthPath"},
		{"explain edge.hosts", outcome.Done, "edge.hosts <list of objects>\n  The DNS names to serve", "acme <"},
		{"explain edge.hosts", outcome.Done, "\n  cidrs <list of address ranges>\n", "default: required"},
		{"explain pools[0].disk.size", outcome.Done, "(default: `20GB`)", "Fields:"},
		{"explain talos.version", outcome.Done, "(required)", "default"},
		{"explain edge.host", outcome.Refused, "did you mean edge.hosts? If not, see `bastide explain edge`", "<"},
		{"explain zzzzzz", outcome.Refused, "see `bastide explain`", "did you mean"},
		{"explain pools.labels.team", outcome.Refused, "no fields below pools.labels", "did you mean"},
	} {
		code, text := execute(t.Context(), t, strings.Fields(c.line)...)
		if code != c.code || !strings.Contains(text, c.want) || strings.Contains(text, c.wrong) {
			t.Errorf("%s exits with %d, want %d with %q and without %q:\n%s", c.line, code, c.code, c.want, c.wrong, text)
		}
	}
}

// Neither Markdown nor the masking of secrets may change a description on its way to the terminal.
func TestExplainPrintsEachDescriptionOfTheManual(t *testing.T) {
	for _, field := range estate.ExplainFile().Descendants() {
		_, text := execute(t.Context(), t, "explain", field.Path)
		if !strings.Contains(strings.Join(strings.Fields(text), " "), field.Description) {
			t.Errorf("explain %s lacks %q:\n%s", field.Path, field.Description, text)
		}
	}
}

func TestExplainAsJSON(t *testing.T) {
	_, text := execute(t.Context(), t, "explain", "pools.disk", "--output", "json")
	var document struct {
		Kind string `json:"type"`
		estate.Explanation
	}
	check(t, json.Unmarshal([]byte(text), &document))
	if document.Kind != "explain" || document.Path != "pools[].disk" || document.Type != "object" ||
		len(document.Fields) != 2 {
		t.Errorf("explain prints %s", text)
	}
}
