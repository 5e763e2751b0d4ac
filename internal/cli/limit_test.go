package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"
	"time"

	"bastide/internal/outcome"
)

// The error always names --timeout and what the command was waiting for.
func TestOutOfTime(t *testing.T) {
	a := &app{timeout: 3 * time.Second}
	a.over = a.timeoutError() // as limit does
	reading := outcome.CannotTell("the servers could not be listed", "no answer to GET /servers", "").Because(context.DeadlineExceeded)
	for name, test := range map[string]struct {
		err  error
		want []string
		code outcome.Code
	}{
		"without a reason": {fmt.Errorf("asking staging-cp-1: %w", context.DeadlineExceeded), []string{"did not end in time", "--timeout allows 3s", "asking staging-cp-1"}, outcome.Failed},
		"with a reason":    {reading, []string{"servers could not be listed", "--timeout allows 3s"}, outcome.Unknown},
		"inside":           {fmt.Errorf("the SSH handshake did not finish: %w", a.over), []string{"did not end in time", "--timeout allows 3s", "the SSH handshake did not finish"}, outcome.Failed},
		"a step and it":    {errors.Join(fmt.Errorf("a step: %w", reading), a.over), []string{"servers could not be listed", "--timeout allows 3s"}, outcome.Unknown},
		"the cause":        {a.over, []string{"--timeout allows 3s"}, outcome.Failed},
		"another error":    {errors.New("boom"), []string{"boom"}, outcome.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			err := a.explainTimeout(test.err)
			for _, w := range test.want {
				if strings.Count(err.Error(), w) != 1 {
					t.Errorf("%q does not say %q once", err, w)
				}
			}
			if outcome.CodeOf(err) != test.code {
				t.Errorf("exit code %d", outcome.CodeOf(err))
			}
		})
	}
}

// If the command has changed nothing, the exit code is 4, whatever it was waiting for.
func TestOutOfTimeBeforeAnyChange(t *testing.T) {
	over := (&app{timeout: time.Second}).timeoutError() // as when the command started
	for name, err := range map[string]error{
		"bare":   fmt.Errorf("asking staging-cp-1: %w", context.DeadlineExceeded),
		"cause":  over,
		"inside": fmt.Errorf("the SSH handshake did not finish: %w", over),
	} {
		looking := &app{timeout: time.Second, over: over}
		looking.environment.Store(true)
		if got := looking.explainTimeout(err); outcome.CodeOf(got) != outcome.Unknown || !strings.Contains(got.Error(), "nothing was changed") {
			t.Errorf("%s, looking: %v", name, got)
		}
		begun := &app{timeout: time.Second, over: over, resume: "bastide up envs/staging"}
		begun.environment.Store(true)
		if got := begun.explainTimeout(err); outcome.CodeOf(got) != outcome.Failed || !strings.Contains(got.Error(), "continues where it stopped") {
			t.Errorf("%s, begun: %v", name, got)
		}
	}
}

type full struct{}

func (full) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestLostOutput(t *testing.T) {
	for name, end := range map[string]error{"done": nil, "changes": exit(outcome.Changes), "itself": syscall.ENOSPC} {
		a := &app{out: &sink{to: full{}}}
		_, _ = io.WriteString(a.out, "x")
		if err := a.checkOutput(end); outcome.CodeOf(err) != outcome.Failed || !strings.Contains(err.Error(), "could not write all output: no space left") {
			t.Errorf("%s: %v", name, err)
		}
	}
	a := &app{out: &sink{to: full{}}}
	_, _ = io.WriteString(a.out, "x")
	if err := a.checkOutput(outcome.CannotTell("x", "", "")); outcome.CodeOf(err) != outcome.Unknown {
		t.Errorf("the command's own error must come first: %v", err)
	}
	a = &app{out: &sink{to: io.Discard}}
	if err := a.checkOutput(nil); err != nil {
		t.Error(err)
	}
}

func TestClosedPipeHidesNoFailure(t *testing.T) {
	failed := outcome.Fail("a step failed", "", "")
	stopped := explainInterrupt(context.Canceled)
	for _, c := range []struct {
		end, want error
		resume    string
	}{{nil, exitByPipe, ""}, {stopped, exitByPipe, ""}, {stopped, stopped, "bastide up"}, {failed, failed, ""}} {
		a := &app{out: &sink{err: syscall.EPIPE}, resume: c.resume}
		a.hangUp.caught.Store(true)
		if got := a.checkOutput(c.end); !errors.Is(got, c.want) {
			t.Errorf("%v becomes %v, want %v", c.end, got, c.want)
		}
	}
}
