package cli

import (
	"strings"
	"testing"
	"testing/fstest"

	"bastide/internal/outcome"
)

func TestHelpShowsWhatIsCited(t *testing.T) {
	d := Documents{Pages: fstest.MapFS{"a.md": {Data: []byte("# A\n## One\n1\n## Two\n2\n")}},
		Changelog: "# Changelog\n## Next\n3\n"}
	for citation, want := range map[string]string{
		"docs/a.md":         "# A\n\n## One\n\n1\n\n## Two\n\n2\n",
		"docs/a.md#one":     "## One\n\n1\n",
		"a#Two":             "## Two\n\n2\n",
		"changelog":         "# Changelog\n\n## Next\n\n3\n",
		"CHANGELOG.md#next": "## Next\n\n3\n",
	} {
		if got, err := d.cited(citation, helpWidth); got != want || err != nil {
			t.Errorf("%s: got %q, %v", citation, got, err)
		}
	}

	_, err := d.cited("docs/a.md#three", helpWidth)
	if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), "its sections are a, one, two") {
		t.Errorf("an unknown section: %v", err)
	}
}
