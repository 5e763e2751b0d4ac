package input

import (
	"bytes"
	"regexp"
)

const (
	notYAML    = "is not valid YAML"
	notASpace  = "a character only looks like a space"
	typeASpace = "type the space after the colon or the dash again; web pages often have a no-break space there"
)

// falseSpace matches a key's colon or an item's dash that is followed by a no-break space. YAML reads such a line
// as plain text.
var falseSpace = regexp.MustCompile(`^ *(- +)*(-|[\w./-]+:)\x{a0}`)

// pasteMistakes are what editors and web pages put into a text. They get messages of their own, because the parser's
// do not help.
var pasteMistakes = []struct {
	line       *regexp.Regexp
	what, hint string
}{
	{regexp.MustCompile(`^ *\t\s*[^#\s]`), "a line is indented with a tab", "indent with spaces"},
	{regexp.MustCompile("^```"), "it has a fence of Markdown", "remove the lines with ```"},
	{falseSpace, notASpace, typeASpace},
}

// pasteMistakeNear finds the cause of a syntax error in its line or in the one above; nil if it knows none.
func pasteMistakeNear(text []byte, line int) *Error {
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) { // JSON may have tabs
		return nil
	}
	number := 0
	for each := range bytes.Lines(text) {
		number++
		if number < line-1 || number > line {
			continue
		}
		for _, s := range pasteMistakes {
			if s.line.Match(each) {
				return errorOfText(number, 1, notYAML+": "+s.what, s.hint)
			}
		}
	}
	return nil
}
