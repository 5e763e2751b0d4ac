package advice

import (
	"regexp"
	"strings"
)

const (
	// commandToEnv matches a command up to a word that begins with ENV. The word ENV alone may be a user's text.
	commandToEnv = `\bbastide(?: [a-z][a-z-]*){1,2} ENV(?:[.,:]*[\w@%+=/-])*`
	// quotation matches a text in double quotes, also inside a string of JSON. Messages cite the user's values in
	// that way. "$(...)" is part of a command, and no quotation.
	quotation = `(?:^|[\s("])\\?"[^"\x60\s$][^"\x60]*"\B`
)

var commandOrQuotation = regexp.MustCompile(quotation + "|" + commandToEnv)

// Fill puts an environment, which is quoted for a shell, into the commands of a text that leaves the program. It leaves
// quotations alone, and also the commands that it has filled before. Without an environment, the placeholder stays.
func Fill(text, quotedEnv string) string {
	if quotedEnv == "" || !strings.Contains(text, " ENV") {
		return text
	}
	if strings.TrimRight(quotedEnv, ".,:") == "ENV" { // it would look like the placeholder at the end of a sentence
		quotedEnv = "./" + quotedEnv
	}
	return commandOrQuotation.ReplaceAllStringFunc(text, func(found string) string {
		if command, open := strings.CutSuffix(found, " ENV"); open {
			return command + " " + quotedEnv
		}
		return found
	})
}
