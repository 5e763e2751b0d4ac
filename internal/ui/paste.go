package ui

import (
	"regexp"
	"strings"
)

var (
	adviceLabel   = regexp.MustCompile(`^ +(?:do|or): +`)
	quotedCommand = regexp.MustCompile(" ?`((?:bastide|kubectl|scw|talosctl) [^`]+)`(?:[,;.] ?|$)")
)

// breakAdvice puts each command of a line of advice on its own line, so that a triple click selects it. A command in
// the middle of a clause stays there. It returns false if there is nothing to break.
func breakAdvice(line string, width int) (string, bool) {
	label := adviceLabel.FindString(line)
	commands := quotedCommand.FindAllStringSubmatch(line, -1)
	if label == "" || commands == nil {
		return "", false
	}

	margin := strings.Repeat(" ", len(label))
	var lines []string
	for i, words := range quotedCommand.Split(line, -1) {
		if i > 0 {
			lines = append(lines, margin+"  "+commands[i-1][1])
			words = margin + words
		}
		if strings.TrimSpace(words) != "" {
			lines = append(lines, breakLine(strings.TrimRight(words, " "), width, len(label)))
		}
	}
	return strings.Join(lines, "\n"), true
}
