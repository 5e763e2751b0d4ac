package ui

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"bastide/internal/outcome/advice"
)

// narrowestColumn is the least room in which a wrapped text is still easy to read.
const narrowestColumn = 24

var (
	colours = regexp.MustCompile("\x1b\\[[0-9;]*m")
	// wordPattern matches a word with the spaces before it. A text in backquotes or quotes is one word.
	wordPattern = regexp.MustCompile(" *(?:'[^']*'[^ ]*|(?:`[^`]*`|\"[^\"]*\"|='[^']*'|[^ ])+)")
	// lastColumn matches an indented line up to its last column, or up to the end of its label.
	lastColumn = regexp.MustCompile(`^(?: +\S.*  | +[a-z]+: )`)

	// programs begin the commands that messages have without backquotes.
	programs = strings.Fields("bastide scw kubectl talosctl helm tofu git ssh ssh-keygen age sops chmod export eval make")
	// proseWords are no arguments of these programs, so a command ends before them.
	proseWords = strings.Fields("again and are does for has if in is its not of on or that the then to which with")
)

func widthOf(s string) int { return utf8.RuneCountInString(colours.ReplaceAllString(s, "")) }

// wrap breaks lines between words if a terminal shows them, and indents the rest. Files and pipes get whole lines.
func (t *text) wrap(s string, indent int) string {
	return t.breakLines(s, func(line string) string { return breakLine(line, t.o.Width, min(indent, t.o.Width/2)) })
}

// wrapNotice is wrap for a message that may have a list. An item continues below its first word.
func (t *text) wrapNotice(s string) string {
	const bullet = "  - "
	return t.breakLines(s, func(line string) string {
		if strings.HasPrefix(line, bullet) {
			return breakLine(line, t.o.Width, len(bullet))
		}
		return breakLine(line, t.o.Width, 2)
	})
}

// fit is wrap for a text whose lines have different layouts.
func (t *text) fit(s string) string {
	return t.breakLines(s, func(line string) string { return fitLine(line, t.o.Width) })
}

// breakLines masks first, because the redactor would not find a secret that is on two lines.
func (t *text) breakLines(s string, breakOne func(string) string) string {
	if !t.o.Wrap {
		return s
	}
	return mapLines(t.o.Redactor.String(advice.Fill(s, t.environment)), func(line string) string {
		if broken, isAdvice := breakAdvice(line, t.o.Width); isAdvice {
			return broken
		}
		return breakOne(line)
	})
}

func mapLines(s string, f func(string) string) string {
	lines := strings.Split(s, "\n")
	for i, line := range lines {
		lines[i] = f(line)
	}
	return strings.Join(lines, "\n")
}

// fitLine continues a long line below its last column if that has room, and otherwise a little to the right.
func fitLine(line string, width int) string {
	bare := colours.ReplaceAllString(line, "")
	indent := widthOf(lastColumn.FindString(bare))
	if indent == 0 || indent > width-narrowestColumn {
		margin := len(bare) - len(strings.TrimLeft(bare, " "))
		indent = min(margin+2, width/2)
	}
	return breakLine(line, width, indent)
}

// breakLine never breaks a command, so that it can be pasted.
func breakLine(line string, width, indent int) string {
	if widthOf(line) <= width {
		return line
	}
	var b strings.Builder
	column := 0
	for words := wordPattern.FindAllString(line, -1); len(words) > 0; {
		n := unbreakable(words)
		part := strings.Join(words[:n], "")
		words = words[n:]
		if column > indent && column+widthOf(part) > width {
			part = strings.Repeat(" ", indent) + strings.TrimLeft(part, " ")
			b.WriteString("\n")
			column = 0
		}
		b.WriteString(part)
		column += widthOf(part)
	}
	return b.String()
}

// unbreakable counts the first words that have to stay on one line: all words of a command, a count and its
// noun, or else one.
func unbreakable(words []string) int {
	if _, err := strconv.Atoi(strings.TrimSpace(words[0])); err == nil && len(words) > 1 && !isProgram(words[1]) {
		return 2
	}
	if !isProgram(words[0]) {
		return 1
	}
	for i := 1; i < len(words); i++ {
		word := strings.TrimSpace(words[i])
		endsClause := strings.HasSuffix(words[i-1], ",") || strings.HasSuffix(words[i-1], ";")
		switch {
		case word == "#": // the rest of a shell's comment would become a command on a line of its own
			return len(words)
		case endsClause && !isProgram(word), slices.Contains(proseWords, word):
			return i
		}
	}
	return len(words)
}

func isProgram(word string) bool {
	return slices.Contains(programs, path.Base(strings.TrimLeft(word, " (")))
}
