package input

import (
	"bytes"
	"regexp"
)

const (
	notASpace  = "a character only looks like a space"
	typeASpace = "type the space after the colon or the dash again; web pages often have a no-break space there"
)

// falseSpace finds a key or an item that YAML reads as text, because no space follows its mark.
var falseSpace = regexp.MustCompile(`^ *(- +)*(-|[\w./-]+:)\x{a0}`)

// slips are what editors and web pages put into a text. The parser's words for them do not help.
var slips = []struct {
	line       *regexp.Regexp
	what, hint string
}{
	{regexp.MustCompile(`^ *\t\s*[^#\s]`), "a line is indented with a tab", "indent with spaces"},
	{regexp.MustCompile("^```"), "it has a fence of Markdown", "remove the lines with ```"},
	{falseSpace, notASpace, typeASpace},
}

// slipNear finds the cause of a syntax error in its line or in the one above; nil if it knows none.
func slipNear(text []byte, line int) *Error {
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) { // JSON may have tabs
		return nil
	}
	number := 0
	for each := range bytes.Lines(text) {
		number++
		if number < line-1 || number > line {
			continue
		}
		for _, s := range slips {
			if s.line.Match(each) {
				return &Error{number, 1, "it is not valid YAML: " + s.what, s.hint}
			}
		}
	}
	return nil
}
