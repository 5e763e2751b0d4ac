package manual

import (
	"slices"
	"strings"
	"testing"
)

// parse takes apostrophes for backquotes, which a raw string cannot contain.
func parse(source string) *Page { return Parse("docs/a.md", []byte(backquoted(source))) }

func backquoted(text string) string { return strings.ReplaceAll(text, "'", "`") }

func TestMarkdownBecomesText(t *testing.T) {
	const table = "| what | how |\n|---|---|\n| a | 'x \\| y' |\n"
	for name, c := range map[string]struct{ source, want string }{
		"prose is filled": {"One **two**\nthree four five six sévén eight nine.",
			"One two three four five six sévén\neight nine.\n"},
		"a command stays whole": {"Now run 'bastide up staging\n--yes --dry-run'.",
			"Now run\n'bastide up staging --yes --dry-run'.\n"},
		"markers are dropped": {"'''yaml += estate.yaml\na:\n  b: 1\n'''\n\n'''text 1,3; /^x/\nout\n'''",
			"'''yaml\na:\n  b: 1\n'''\n\n'''text\nout\n'''\n"},
		"comments are dropped": {"<!-- generated -->\n\na\\_b <name><!-- end -->", "a_b <name>\n"},
		"links are citations": {"[a](#b) [c](../CHANGELOG.md) [d](develop/e.md#f) [g](https://example.com/h)",
			"a (docs/a.md#b) c (CHANGELOG.md) d\n(docs/develop/e.md#f) g\n(https://example.com/h)\n"},
		"lists hang": {"3. one two three four five six seven\n   - a\n4. b",
			"3. one two three four five six\n   seven\n   - a\n4. b\n"},
		"a narrow table is aligned": {table, "what  how\na     'x | y'\n"},
		"a wide table is a list": {table + "| b | one two three four five six seven |",
			"- what: a\n  how: 'x | y'\n- what: b\n  how: one two three four five\n    six seven\n"},
	} {
		if got := parse(c.source).Text(35); got != backquoted(c.want) {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, c.want)
		}
	}
}

func TestASectionEndsAtTheNextHeadingOfItsLevel(t *testing.T) {
	page := parse("# T\n## 'sim stop', now\na\n'''sh\n## no heading\n'''\n### Part\nb\n## Next\n### Part\nc\n")
	if want := []string{"t", "sim-stop-now", "part", "next", "part-1"}; !slices.Equal(page.Anchors(), want) {
		t.Errorf("the anchors are %q, want %q", page.Anchors(), want)
	}

	for anchor, want := range map[string]string{
		"sim-stop-now": "## 'sim stop', now\n\na\n\n'''sh\n## no heading\n'''\n\n### Part\n\nb\n",
		"part":         "### Part\n\nb\n",
		"part-1":       "### Part\n\nc\n",
		"missing":      "",
	} {
		if got, found := page.Section(anchor, 80); got != backquoted(want) || found != (want != "") {
			t.Errorf("%s: got %q, %v", anchor, got, found)
		}
	}
}
