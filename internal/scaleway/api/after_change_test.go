package api

import (
	"errors"
	"testing"

	"bastide/internal/outcome"
)

// A reading that fails in the middle of a change must not promise that nothing was changed.
func TestAFailedReadingInAChangeAdvisesToContinue(t *testing.T) {
	c := &Caller{}
	cause := errors.New("no answer")
	reading := c.CannotTell("could not list", cause)
	for name, test := range map[string]struct {
		err        error
		read, then string // the advice of the reading alone, and as part of a change
	}{
		"a call that failed":      {reading, ReadAgain, Again},
		"a doubtful answer":       {Doubtful("could not list", cause), ReadAgain, Again},
		"advice from further out": {outcome.CannotTell("could not plan", "", "ask").Because(reading), "ask", "ask"},
	} {
		var read, failed *outcome.Error
		change := c.Failed("could not create", test.err)
		if !errors.As(test.err, &read) || !errors.As(change, &failed) || !errors.Is(change, cause) {
			t.Fatalf("%s: %v became %v", name, test.err, change)
		}
		if read.Do.Text != test.read || failed.Do.Text != test.then || failed.Code != outcome.Failed {
			t.Errorf("%s: %q became %q, with the code %d", name, read.Do, failed.Do, failed.Code)
		}
	}
}
