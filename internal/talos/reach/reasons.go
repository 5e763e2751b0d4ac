package reach

import (
	"errors"
	"strings"

	"bastide/internal/outcome"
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
	if told := (*outcome.Error)(nil); errors.As(err, &told) {
		text = And(told.What, told.Why)
	}
	line, _, _ := strings.Cut(text, "\n")
	return line
}

// MachineOff is the reason why a node that is off was not asked.
const MachineOff = "its machine is off"
