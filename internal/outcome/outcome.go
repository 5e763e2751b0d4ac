// Package outcome has the error type of all commands. It knows its exit code and explains itself in
// three sentences.
package outcome

import (
	"context"
	"errors"

	"bastide/internal/outcome/advice"
)

// Code is a process exit code. Scripts rely on these values.
type Code int

const (
	Done        Code = 0   // done, or nothing to do
	Failed      Code = 1   // something was tried and did not work
	Changes     Code = 2   // plan --exit-code found changes
	Refused     Code = 3   // wrong input or a missing precondition; nothing was changed
	Unknown     Code = 4   // something could not be checked; nothing was changed, except with Unproven
	Interrupted Code = 130 // by the user
)

// Error is an error as the user reads it.
type Error struct {
	Code Code
	What string        // one sentence: what did not happen, with the name of the resource or file
	Why  string        // one sentence: the reason
	Do   advice.Advice // one sentence: what to do
	Err  error         // the cause, if there is one
}

func (e *Error) Error() string {
	if e.Do.IsZero() {
		return e.Summary()
	}
	return e.Summary() + "; " + e.Do.Text
}

// Summary is what happened and why, without the advice.
func (e *Error) Summary() string {
	if e.Why == "" {
		return e.What
	}
	return e.What + ": " + e.Why
}

func (e *Error) Unwrap() error { return e.Err }

// Refuse reports wrong input or a missing precondition. Nothing was changed.
func Refuse[T string | advice.Advice](what, why string, do T) *Error {
	return &Error{Code: Refused, What: what, Why: why, Do: advice.Of(do)}
}

// Fail reports that something was tried and did not work.
func Fail[T string | advice.Advice](what, why string, do T) *Error {
	return &Error{Code: Failed, What: what, Why: why, Do: advice.Of(do)}
}

// CannotTell reports that something could not be read, so nothing was changed.
func CannotTell[T string | advice.Advice](what, why string, do T) *Error {
	return &Error{Code: Unknown, What: what, Why: why, Do: advice.Of(do)}
}

// Because sets the cause. If there is no reason yet, the cause becomes the reason.
func (e *Error) Because(err error) *Error {
	e.Err = err
	if e.Why == "" && err != nil {
		e.Why = err.Error()
	}
	return e
}

// Explain splits an error into what happened and what to do, so that another error can quote it.
func Explain(err error) (summary string, do advice.Advice) {
	if told, is := errors.AsType[*Error](err); is {
		return told.Summary(), told.Do
	}
	return err.Error(), advice.Say("run the command again")
}

// Begun marks an error that came after a change. Refusals and unknown states become failures,
// because their exit codes promise that nothing was changed.
func Begun(err error) error {
	var known *recoded
	if code := CodeOf(err); code != Refused && code != Unknown || errors.As(err, &known) {
		return err
	}
	return &recoded{err, Failed}
}

// Unproven marks an error that came while the result was being checked. Everything was done, so an
// unknown state stays unknown.
func Unproven(err error) error {
	if CodeOf(err) != Unknown {
		return err
	}
	return &recoded{err, Unknown}
}

// recoded is an error with another exit code.
type recoded struct {
	error
	code Code
}

func (r *recoded) Unwrap() error { return r.error }

func CodeOf(err error) Code {
	var e *Error
	var r *recoded
	switch {
	case err == nil:
		return Done
	case errors.As(err, &r):
		return r.code
	case errors.As(err, &e):
		return e.Code
	case errors.Is(err, context.Canceled):
		return Interrupted
	}
	return Failed
}

// Mistake is an error in a file that the user wrote, with its position, for editors.
type Mistake struct {
	File    string `json:"file"`
	Line    int    `json:"line,omitempty"`   // 1-based; 0 if it concerns the whole file
	Column  int    `json:"column,omitempty"` // 1-based, in characters
	Path    string `json:"path,omitempty"`   // such as pools[1].disk.size
	Message string `json:"message"`
	Why     string `json:"why,omitempty"`
	Hint    string `json:"hint,omitempty"`
}

// Mistakes returns the mistakes in files that an error reports. Most errors have none.
func Mistakes(err error) []Mistake {
	var m interface{ Mistakes() []Mistake }
	if errors.As(err, &m) {
		return m.Mistakes()
	}
	return nil
}
