package outcome

import (
	"errors"
	"strings"
)

// And joins two reasons, each of which can be empty.
func And(first, second string) string {
	if first == "" || second == "" {
		return first + second
	}
	return strings.TrimSuffix(first, ".") + "; " + second
}

// CauseOf is the reason of an error in one line, without its advice.
func CauseOf(err error) string {
	text := err.Error()
	if told, ok := errors.AsType[*Error](err); ok {
		text = And(told.What, told.Why)
	}
	line, _, _ := strings.Cut(text, "\n")
	return line
}
