package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// limit applies --timeout to the command.
func (a *app) limit(cmd *cobra.Command) error {
	if a.timeout < 0 {
		return outcome.Refuse(fmt.Sprintf("--timeout %s is not possible", a.timeout), "it limits the time of the command",
			"give a time such as 30m, or omit it")
	}
	if a.timeout > 0 {
		a.over = a.timeoutError()
		ctx, cancel := context.WithTimeoutCause(cmd.Context(), a.timeout, a.over)
		a.cancel = cancel
		cmd.SetContext(ctx)
	}
	return nil
}

// timeoutError is the reason why a command ends at its --timeout. If it has changed nothing yet,
// the state of the estate is unknown.
func (a *app) timeoutError() *outcome.Error {
	const what = "the command did not end in time"
	why := fmt.Sprintf("--timeout allows %s", a.timeout)
	if a.environment.Load() && a.resume == "" {
		return outcome.CannotTell(what, why, "give it more time, or run it again; nothing was changed")
	}
	return outcome.Fail(what, why, "give it more time, or run the command again: it continues where it stopped")
}

// explainTimeout adds --timeout to an error that only says that some deadline passed, and says what
// the command was waiting for.
func (a *app) explainTimeout(err error) error {
	mine := a.over != nil && errors.Is(err, a.over)
	if err == nil || a.timeout <= 0 || (!mine && !errors.Is(err, context.DeadlineExceeded)) {
		return err
	}
	late := a.timeoutError()
	told, _ := errors.AsType[*outcome.Error](err)
	switch {
	case told == nil || told == a.over:
		waited := err.Error()
		if mine { // it may be part of that error's text
			waited = strings.TrimRight(strings.TrimSuffix(waited, told.Error()), ": \n")
		}
		if waited != "" {
			late.Why += ", and it was still waiting: " + waited
		}
		return late.Because(err)
	case mine:
		return err // it already says what the command waited for
	}
	return errors.Join(err, late)
}

// explainInterrupt replaces a bare "context canceled".
func explainInterrupt(err error) error {
	var told *outcome.Error
	if !errors.Is(err, context.Canceled) || errors.As(err, &told) {
		return err
	}
	return &outcome.Error{Code: outcome.Interrupted, What: "the command was interrupted", Why: "it had not finished yet",
		Do: advice.Say("run it again"), Err: err}
}

// sink remembers that writing to a stream failed.
type sink struct {
	to     io.Writer
	err    error
	closed func() // is called if the reader is gone; optional
}

func (s *sink) Write(p []byte) (int, error) {
	n, err := s.to.Write(p)
	if err != nil && s.err == nil {
		s.err = err
	}
	if errors.Is(err, syscall.EPIPE) && s.closed != nil {
		s.closed()
	}
	return n, err
}

// checkOutput fails a command whose output was lost, because a script would take an incomplete file
// for the whole. If the reader is gone, as with head, the process has already ended quietly.
func (a *app) checkOutput(err error) error {
	if a.out.err == nil {
		return err
	}
	if a.hangUp.endsByPipe() && errors.Is(a.out.err, syscall.EPIPE) {
		return afterClosedPipe(err, a.resume)
	}
	lost := outcome.Fail("could not write all output", a.out.err.Error(), "write it to another place; the command itself is done")
	if _, ok := errors.AsType[exit](err); err == nil || errors.Is(err, a.out.err) || ok {
		return lost
	}
	return errors.Join(err, lost)
}

// Process runs the command of this process, with its arguments, streams and signals. It returns the exit code.
func Process() int {
	if err := enterRegion(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return int(outcome.Refused)
	}
	// The first signal asks for a clean stop. The second one kills the process.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	return int(Main(ctx, Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}, os.Args[1:]))
}
