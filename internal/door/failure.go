package door

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"syscall"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/outcome"
)

// Failure is why a private address is not reachable.
type Failure string

const (
	Outside     Failure = "is outside the estate's network"
	Refused     Failure = "refused the connection"              // the host is up, nothing listens on the port
	TimedOut    Failure = "did not answer"                      // host down, still booting, or cut off
	Unreachable Failure = "cannot be reached from the gateway"  // the gateway has no way there
	Prohibited  Failure = "may not be reached through the door" // the bastion says no
	NoBastion   Failure = "is behind a bastion that cannot be reached"
)

// DialError is a failed connection. Refused, TimedOut and Unreachable match
// syscall.ECONNREFUSED, os.ErrDeadlineExceeded and syscall.EHOSTUNREACH with errors.Is.
type DialError struct {
	Address netip.AddrPort
	Failure Failure
	Err     error
}

func (e *DialError) Error() string {
	s := fmt.Sprintf("%s %s", e.Address, e.Failure)
	if e.Err != nil {
		s += ": " + e.Err.Error()
	}
	return s
}

// Unwrap returns the cause and the matching system error.
func (e *DialError) Unwrap() []error {
	errs := map[Failure]error{
		Refused: syscall.ECONNREFUSED, TimedOut: os.ErrDeadlineExceeded, Unreachable: syscall.EHOSTUNREACH,
	}
	var out []error
	for _, err := range []error{e.Err, errs[e.Failure]} {
		if err != nil {
			out = append(out, err)
		}
	}
	return out
}

// Timeout and Temporary make it a net.Error.
func (e *DialError) Timeout() bool { return e.Failure == TimedOut }

func (e *DialError) Temporary() bool { return e.Failure != Outside && e.Failure != Prohibited }

// AboutBastion reports whether the failure says nothing about the private network.
func (e *DialError) AboutBastion() bool { return e.Failure == NoBastion || !e.Temporary() }

// permanent says whether another try is pointless.
func permanent(err error) bool {
	var told *outcome.Error
	return errors.As(err, &told) || errors.Is(err, ErrNotAccepted)
}

// bastionFailure is the error if the bastion is not reachable.
func bastionFailure(target netip.AddrPort, err error) error {
	if errors.Is(err, context.Canceled) && !errors.Is(err, errClosed) {
		return err
	}
	return &DialError{Address: target, Failure: NoBastion, Err: err}
}

var (
	timedOut = regexp.MustCompile("timed out|timeout|deadline")
	noWay    = regexp.MustCompile("no route|unreachable|is down")
)

// slowFailure tells a closed port from a silent host if the bastion gives no reason. A closed port fails within one
// round trip, and Linux needs three seconds to give up on a neighbour.
const slowFailure = time.Second

// rejection is the bastion's no to a channel.
type rejection struct {
	*ssh.OpenChannelError
	after time.Duration
}

// failure reads the kind of failure from the text, which in OpenSSH is the message for errno, or else from the time.
func (r *rejection) failure() Failure {
	text := strings.ToLower(r.Message)
	switch {
	case strings.Contains(text, "refused"):
		return Refused
	case timedOut.MatchString(text):
		return TimedOut
	case noWay.MatchString(text), r.Reason != ssh.ConnectionFailed, r.after >= slowFailure:
		return Unreachable
	}
	return Refused
}

// channelFailure converts the bastion's answer. Its reason code only separates policy from failure.
func channelFailure(ctx context.Context, target netip.AddrPort, err error) error {
	var refused *rejection
	if !errors.As(err, &refused) {
		if errors.Is(err, context.DeadlineExceeded) {
			return &DialError{Address: target, Failure: TimedOut, Err: err}
		}
		if ctx.Err() == nil {
			return &DialError{Address: target, Failure: NoBastion, Err: err}
		}
		return err
	}
	if refused.Reason == ssh.Prohibited {
		return &DialError{Address: target, Failure: Prohibited, Err: errors.New("the bastion does not allow it")}
	}
	said := fmt.Errorf("the bastion says %q", refused.Message)
	return &DialError{Address: target, Failure: refused.failure(), Err: said}
}
