// Package shell quotes the words of every command that bastide prints or sends to a shell.
package shell

import (
	"regexp"
	"strings"
)

// plain matches words that no shell expands or splits. zsh expands a leading "=".
var plain = regexp.MustCompile(`^[A-Za-z0-9_@%+:,./-][A-Za-z0-9_@%+=:,./-]*$`)

// Word returns text as one argument of a command in a POSIX shell.
func Word[T ~string](text T) string {
	if plain.MatchString(string(text)) {
		return string(text)
	}
	return quote(string(text))
}

func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// Path returns the name of a file as one argument that no program takes for a flag.
func Path(name string) string {
	if strings.HasPrefix(name, "-") {
		name = "./" + name
	}
	return Word(name)
}

// Command returns a command line that passes exactly these words.
func Command(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = Word(word)
	}
	return strings.Join(quoted, " ")
}

// Exports returns commands that export each NAME=VALUE, and unset each NAME without a value.
func Exports(environ []string) string {
	var b strings.Builder
	for _, entry := range environ {
		if name, value, set := strings.Cut(entry, "="); set {
			b.WriteString("export " + Word(name) + "=" + quote(value) + "\n")
		} else {
			b.WriteString("unset " + Word(name) + "\n")
		}
	}
	return b.String()
}

// ListFlag is a flag with its values, to append to a command; empty without values.
func ListFlag(flag string, values []string) string {
	if len(values) == 0 {
		return ""
	}
	return " " + flag + " " + Word(strings.Join(values, ","))
}
