// Package shell quotes the words of every command that bastide prints or sends to a shell.
package shell

import (
	"regexp"
	"strings"
)

// plain matches words that no shell expands or splits. zsh expands a leading "=".
var plain = regexp.MustCompile(`^[A-Za-z0-9_@%+:,./-][A-Za-z0-9_@%+=:,./-]*$`)

// Word returns text as one argument of a command in a POSIX shell.
func Word(text string) string {
	if plain.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// Command returns a command line that passes exactly these words.
func Command(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = Word(word)
	}
	return strings.Join(quoted, " ")
}
