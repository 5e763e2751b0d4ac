package estatetest

import (
	"strings"

	"bastide/internal/outcome"
)

// Must ends the test if there is an error.
func (w *World) Must(err error) {
	w.Helper()
	if err != nil {
		w.Fatalf("want no error, got: %v", err)
	}
}

// WantError expects an error with a code and a text.
func (w *World) WantError(err error, code outcome.Code, text string) {
	w.Helper()
	if err == nil || outcome.CodeOf(err) != code || !strings.Contains(err.Error(), text) {
		w.Errorf("want an error with code %d and %q, got code %d: %v", code, text, outcome.CodeOf(err), err)
	}
}

// Want expects a text in one of the lines.
func (w *World) Want(text string, lines ...string) {
	w.Helper()
	w.WantIf(true, text, lines...)
}

// WantNo expects a text in none of the lines.
func (w *World) WantNo(text string, lines ...string) {
	w.Helper()
	w.WantIf(false, text, lines...)
}

// WantIf expects a text in the lines if it is wanted, and otherwise its absence.
func (w *World) WantIf(wanted bool, text string, lines ...string) {
	w.Helper()
	all := strings.Join(lines, "\n")
	found := strings.Contains(all, text)
	if wanted && !found {
		w.Errorf("want %q in:\n%s", text, all)
	}
	if found && !wanted {
		w.Errorf("want no %q in:\n%s", text, all)
	}
}
