package ui

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

var (
	colours = regexp.MustCompile("\x1b\\[[0-9;]*m")
	// A piece is a word with the spaces before it. A command in backticks is one word.
	piece = regexp.MustCompile(" *(?:`[^`]*`|[^ ])+")
	// A command without backticks goes to the end of its line.
	bareCommand = regexp.MustCompile(`^ *(?:\S*/)?(?:bastide|scw|kubectl|talosctl|helm|tofu|git|ssh|ssh-keygen|age|sops|chmod|export|make)$`)
)

func widthOf(s string) int { return utf8.RuneCountInString(colours.ReplaceAllString(s, "")) }

// wrap breaks lines between words if a terminal shows them, and indents the rest. Files and pipes get whole lines.
// It masks first, because the redactor would not find a secret that is on two lines.
func (t *text) wrap(s string, indent int) string {
	if !t.o.Wrap {
		return s
	}
	lines := strings.Split(t.o.Redactor.String(fillEnvironment(s, t.environment)), "\n")
	for i, line := range lines {
		lines[i] = breakLine(line, t.o.Width, min(indent, t.o.Width/2))
	}
	return strings.Join(lines, "\n")
}

// breakLine never breaks a command, so that it can be pasted.
func breakLine(line string, width, indent int) string {
	if widthOf(line) <= width {
		return line
	}
	var b strings.Builder
	column := 0
	pieces := piece.FindAllString(line, -1)
	for i, word := range pieces {
		command := i > 0 && bareCommand.MatchString(word) && introduces(pieces[i-1])
		if command || i == 0 && bareCommand.MatchString(word) {
			word = strings.Join(pieces[i:], "")
			command = true
		}
		if column > indent && column+widthOf(word) > width {
			word = strings.Repeat(" ", indent) + strings.TrimLeft(word, " ")
			b.WriteString("\n")
			column = 0
		}
		b.WriteString(word)
		column += widthOf(word)
		if command {
			break
		}
	}
	return b.String()
}

// introduces says whether the name of a program after a word begins a command, and not a sentence about it.
func introduces(word string) bool {
	switch word = strings.TrimSpace(word); word {
	case "run", "with", "write", "use", "then", "or", "from":
		return true
	}
	return strings.HasSuffix(word, ":") && word+" " != prefix && word != "why:"
}
