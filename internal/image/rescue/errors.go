package rescue

import (
	"errors"
	"fmt"
)

// commandError is a command that ran and failed.
type commandError struct {
	status int
	stderr string // its last lines
}

func (e *commandError) Error() string {
	if e.stderr == "" {
		return fmt.Sprintf("exit status %d", e.status)
	}
	return fmt.Sprintf("exit status %d: %s", e.status, e.stderr)
}

// commandFailed reports whether a command ran and did not succeed. It is false if the connection failed.
func commandFailed(err error) bool {
	return errors.As(err, new(*commandError))
}

// missingProgramError says that the rescue system lacks a program that bastide needs.
type missingProgramError struct{ error }

func (e missingProgramError) Unwrap() error { return e.error }

var errDownload = errors.New("could not download")

// SystemFailed reports whether the rescue system itself is the reason of an error: a command failed there, or it lacks
// a program. A failed download does not count, because the network or the Image Factory may be its reason.
func SystemFailed(err error) bool {
	return (commandFailed(err) || errors.As(err, new(missingProgramError))) && !errors.Is(err, errDownload)
}
