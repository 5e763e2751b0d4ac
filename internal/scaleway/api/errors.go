package api

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/transfer"

	"github.com/scaleway/scaleway-sdk-go/scw"
)

// StatusOf is the HTTP status that an untyped answer kept. The SDK drops it
// where it recognises the body's type.
func StatusOf(err error) int {
	var r *scw.ResponseError
	if errors.As(err, &r) {
		return r.StatusCode
	}
	return 0
}

// NotFound says that the API knows no such thing. Load balancers answer with a
// body that has no type, all others with one. A page of a proxy that says 404,
// or a bare 404, says nothing about the thing.
func NotFound(err error) bool {
	var typed *scw.ResourceNotFoundError
	var r *scw.ResponseError
	return errors.As(err, &typed) || errors.As(err, &r) && r.StatusCode == http.StatusNotFound && isObject(r.RawBody)
}

func isObject(body []byte) bool {
	var fields map[string]json.RawMessage
	return json.Unmarshal(body, &fields) == nil && len(fields) > 0
}

// Forbidden says that the key may not do or see this.
func Forbidden(err error) bool {
	var typed *scw.PermissionsDeniedError
	return errors.As(err, &typed) || StatusOf(err) == http.StatusForbidden
}

// KeyRejected reports that the API key does not exist, or has expired.
func KeyRejected(err error) bool {
	return errors.As(err, new(*scw.DeniedAuthenticationError)) || StatusOf(err) == http.StatusUnauthorized
}

// Busy says that the thing is still working on another change: trying again is
// right. A conflict of another sort, such as a name that is taken, is not.
func Busy(err error) bool {
	var typed *scw.TransientStateError
	var r *scw.ResponseError
	return errors.As(err, &typed) ||
		// A managed database says in PostgreSQL's words that it is busy with another change.
		errors.As(err, &r) && r.StatusCode == http.StatusConflict && strings.Contains(strings.ToLower(r.Message), "tuple concurrently updated")
}

// InUse says that something else still depends on the thing.
func InUse(err error) bool {
	var typed *scw.PreconditionFailedError
	if errors.As(err, &typed) {
		return typed.Precondition == "resource_still_in_use"
	}
	return StatusOf(err) == http.StatusPreconditionFailed
}

// Uncertain says that a change may or may not have been made: the answer was
// lost, cut, late, not understood, or says that the server failed. Only looking
// can tell.
func Uncertain(err error) bool {
	var lost *LostError
	return errors.As(err, &lost) || StatusOf(err) >= 500 && StatusOf(err) != http.StatusNotImplemented || misread(err)
}

// misread says that the SDK could not decode an answer. It has no type for
// that, and loses the status.
func misread(err error) bool {
	return err != nil && strings.HasPrefix(strings.TrimPrefix(err.Error(), "scaleway-sdk-go: "), "could not parse ")
}

// Passing says that the same call may well work a little later.
func Passing(err error) bool {
	return Uncertain(err) || Busy(err) || StatusOf(err) == http.StatusTooManyRequests
}

// Failed reports a change that did not work. What already explains itself keeps
// its words, but no longer its claim that nothing was touched; an interruption
// passes unchanged.
func (c *Caller) Failed(what string, err error) error {
	var o *outcome.Error
	if errors.As(err, &o) {
		said := *o
		said.Code = outcome.Failed
		var read *readError
		if errors.As(o, &read) && read.reportedBy == o {
			said.Do = read.afterChange
		}
		return &said
	}
	if errors.Is(err, context.Canceled) {
		return err
	}
	why, do := c.explain(err, Again)
	return outcome.Fail(what, why, do).Because(err)
}

// CannotTell reports a reading that did not work, so that nothing may be
// concluded from it.
func (c *Caller) CannotTell(what string, err error) error {
	var o *outcome.Error
	if errors.As(err, &o) || errors.Is(err, context.Canceled) {
		return err
	}
	why, do := c.explain(err, ReadAgain)
	_, afterChange := c.explain(err, Again)
	return AfterChange(outcome.CannotTell(what, why, do).Because(err), afterChange)
}

// Doubtful reports a reading whose answer cannot be trusted, and may be better next time.
func Doubtful(what string, why error) error {
	return AfterChange(outcome.CannotTell(what, "", ReadAgain).Because(why), advice.Say(Again))
}

// AfterChange gives the error of a reading a second advice. Its own may promise that nothing was changed. So Failed
// uses the second one if the reading was part of a change.
func AfterChange(e *outcome.Error, do advice.Advice) error {
	e.Err = &readError{cause: e.Err, reportedBy: e, afterChange: do}
	return e
}

// readError carries that second advice as the cause of an error.
type readError struct {
	cause       error
	reportedBy  *outcome.Error // an error further out has advice of its own, which stays
	afterChange advice.Advice
}

func (e *readError) Error() string { return e.cause.Error() }
func (e *readError) Unwrap() error { return e.cause }

// LostError is an attempt without a usable answer. Whether the server acted on
// it is not known.
type LostError struct {
	Method, Path string
	Err          error
	late         bool // it was given up while the server may still be at work on it
}

func (e *LostError) Error() string {
	return fmt.Sprintf("no usable answer to %s %s: %s", e.Method, e.Path, e.Err)
}
func (e *LostError) Unwrap() error { return e.Err }

// UnreachableError is an endpoint at which nothing ever answered and, as things
// are, nothing will: a mistake of the settings or no network. Nothing was sent.
type UnreachableError struct {
	endpoint string // such as https://api.scaleway.com
	err      error
}

func (e *UnreachableError) Error() string {
	return fmt.Sprintf("%s cannot be reached: %s", e.endpoint, e.err)
}
func (e *UnreachableError) Unwrap() error { return e.err }

// errOutOfTime is a call that ran into the command's own deadline.
var errOutOfTime = fmt.Errorf("the command ran out of time (%w)", context.DeadlineExceeded)

func (t *retrying) lost(req *http.Request, err error) error {
	ended := req.Context().Err()
	switch {
	case errors.Is(ended, context.DeadlineExceeded):
		return &LostError{req.Method, req.URL.Path, errOutOfTime, true}
	case ended != nil:
		return ended
	case held(err):
		return err
	case errors.Is(err, context.DeadlineExceeded):
		limit := patienceOf(t.protocol, req).longest(t.breaker.limit(req, t.retry).Attempt)
		return &LostError{req.Method, req.URL.Path, fmt.Errorf("none within %s", limit), true}
	case hopeless(err) && !t.reached.Load():
		return &UnreachableError{req.URL.Scheme + "://" + req.URL.Host, err}
	}
	return &LostError{req.Method, req.URL.Path, err, transfer.Stalled(err)}
}

// hopeless recognises failures to connect that waiting does not mend, unless
// the endpoint has answered before.
func hopeless(err error) bool {
	var (
		name      *net.DNSError
		authority x509.UnknownAuthorityError
		host      x509.HostnameError
		invalid   x509.CertificateInvalidError
		noTLS     tls.RecordHeaderError
	)
	return errors.Is(err, syscall.ECONNREFUSED) || errors.As(err, &name) && name.IsNotFound ||
		errors.As(err, &authority) || errors.As(err, &host) || errors.As(err, &invalid) ||
		errors.As(err, &noTLS) || errors.Is(err, http.ErrSchemeMismatch)
}

// unsent says that no connection was made, so that a call cannot have had an
// effect.
func unsent(err error) bool {
	var op *net.OpError
	return err != nil && (hopeless(err) || errors.As(err, &op) && op.Op == "dial")
}

// reminder is the least time between two notices of trouble: many calls meet it
// at the same time.
const reminder = 15 * time.Second

// trouble tells the user why nothing seems to happen.
type trouble struct {
	notice func(string)
	mu     sync.Mutex
	last   time.Time
}

func (t *trouble) tell(who string, res *http.Response, err error, until time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.notice == nil || !t.last.IsZero() && time.Since(t.last) < reminder {
		return
	}
	t.last = time.Now()
	what := "gives no usable answer"
	var lost *LostError
	switch {
	case res != nil && res.StatusCode == http.StatusTooManyRequests:
		what = "limits the rate of calls (429)"
	case res != nil:
		what = fmt.Sprintf("answers %d", res.StatusCode)
	case errors.As(err, &lost):
		what += fmt.Sprintf(" to %s %s (%s)", lost.Method, lost.Path, lost.Err)
	}
	t.notice(fmt.Sprintf("%s %s, trying again until %s", who, what, outcome.Time(until)))
}
