package workload

import (
	"errors"
	"fmt"
	"strings"

	"bastide/internal/outcome"
)

// and joins two reasons, each of which can be empty.
func and(first, second string) string {
	if first == "" || second == "" {
		return first + second
	}
	return strings.TrimSuffix(first, ".") + "; " + second
}

// causeOf is the reason of an error in one line, without its advice.
func causeOf(err error) string {
	text := err.Error()
	if told := (*outcome.Error)(nil); errors.As(err, &told) {
		text = and(told.What, told.Why)
	}
	line, _, _ := strings.Cut(text, "\n")
	return line
}

// count writes a number with its noun, such as "2 pods".
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
