package source

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/trace"
	"bastide/internal/outcome/transfer"
)

// Variable is the environment variable for a mirror: https://HOST/PATH is asked at
// MIRROR/HOST/PATH.
const Variable = "BASTIDE_CHARTS_URL"

// Options are how repositories are reached.
type Options struct {
	Temporary bool // the checkout is thrown away, so nothing may be pinned
	LookupEnv func(string) (string, bool)
	UserAgent string
	Transport http.RoundTripper // nil means http.DefaultTransport
	Notice    func(string)      // gets what is downloaded; optional
	Offline   bool              // download nothing
}

// client makes the calls of one download.
type client struct {
	Options
	http      http.Client
	mirror    string
	logins    map[string]login // of LoginsVariable, by host; a mirror gets none
	simulated bool             // the mirror is a simulated region
	pending   string           // the notice of a download, until the mirror has shown that it is a real one
}

const (
	attempts = 4
	patience = time.Minute // an attempt ends when no data has come for so long
)

func newClient(o Options) (*client, error) {
	d := &client{Options: o, mirror: o.getenv(Variable)}
	d.through(o.Transport)
	if d.mirror == "" {
		var err error
		d.logins, err = givenLogins(o.getenv(LoginsVariable))
		return d, err
	}
	d.mirror = strings.TrimRight(d.mirror, "/")
	if u, err := url.Parse(d.mirror); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery != "" || u.User != nil {
		return nil, outcome.Refuse("charts cannot be downloaded",
			withoutLogins(d.mirror)+" is not a valid address, or has a login or parameters", "correct "+Variable+" or unset it")
	}
	return d, nil
}

// through sets the transport of the next calls.
func (d *client) through(t http.RoundTripper) {
	d.http = http.Client{Transport: route{d, trace.HTTP("charts", t)}, CheckRedirect: redirect}
}

// answerError is an answer other than success.
type answerError struct {
	status int
	text   string
}

func (e *answerError) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("it answered %d %s: %s", e.status, http.StatusText(e.status), e.text), ": ")
}

func answered(err error, status int) bool {
	var a *answerError
	return errors.As(err, &a) && a.status == status
}

// unanswered is a failure that does not say whether a file exists.
type unanswered struct{ error }

func (u unanswered) Unwrap() error      { return u.error }
func (unanswered) Is(target error) bool { return target == ErrUnavailable }

// get reads an address.
func (d *client) get(ctx context.Context, address string, header http.Header, limit int64) ([]byte, error) {
	return d.insist(ctx, func(ctx context.Context) ([]byte, error) { return d.once(ctx, address, header, limit) })
}

// insist makes a call, and marks a failure that does not say whether the file exists.
func (d *client) insist(ctx context.Context, call func(context.Context) ([]byte, error)) ([]byte, error) {
	ctx, end := transfer.Show(ctx, "downloading a file for the add-ons")
	defer end()
	text, err := repeat(ctx, call)
	switch {
	case err == nil, errors.Is(err, ErrUnavailable), answered(err, http.StatusOK), answered(err, http.StatusNotFound),
		answered(err, http.StatusGone):
		return text, err
	case errors.Is(ctx.Err(), context.DeadlineExceeded), transfer.Stalled(context.Cause(ctx)):
		err = errors.New("it did not answer in time")
	}
	return nil, unanswered{err}
}

// repeat tries again after a failure that may pass.
func repeat(ctx context.Context, call func(context.Context) ([]byte, error)) ([]byte, error) {
	for n := 1; ; n++ {
		watched, watch := transfer.Start(ctx, patience)
		text, err := call(watched)
		err = watch.Explain(err)
		watch.Stop()
		var a *answerError
		settled := errors.As(err, &a) && a.status < 500 && a.status != http.StatusTooManyRequests ||
			errors.Is(err, ErrUnavailable) || untrusted(err)
		if err == nil || settled || n == attempts || ctx.Err() != nil {
			return text, errors.Join(err, ctx.Err())
		}
		watch.Discard()
		t := time.NewTimer(200 * time.Millisecond << n)
		select {
		case <-ctx.Done():
			t.Stop()
			return nil, ctx.Err()
		case <-t.C:
		}
	}
}

func untrusted(err error) bool { return errors.As(err, new(x509.UnknownAuthorityError)) }

func (d *client) once(ctx context.Context, address string, header http.Header, limit int64) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	if header != nil {
		r.Header = header.Clone()
	}
	res, err := d.http.Do(r)
	if err != nil {
		return nil, err
	}
	defer func() { _ = res.Body.Close() }()
	if res.StatusCode == http.StatusOK {
		return readAtMost(res.Body, limit)
	}
	answer := &answerError{status: res.StatusCode}
	if header == nil && withoutLogins(address) == address { // otherwise its text may repeat a login
		text, _ := io.ReadAll(io.LimitReader(res.Body, 4096))
		answer.text = words(res.Header, text)
	}
	return nil, answer
}

func readAtMost(body io.Reader, limit int64) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(body, limit+1))
	if err == nil && int64(len(text)) > limit {
		return nil, &answerError{http.StatusOK, fmt.Sprintf("more than %d MB", limit>>20)}
	}
	return text, err
}

// words is what an answer says to people. Many servers send a web page with an error.
func words(h http.Header, text []byte) string {
	if !strings.HasPrefix(h.Get("Content-Type"), "text/plain") {
		return ""
	}
	line, _, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
	return line[:min(len(line), 300)]
}

// causeOf says why a download failed. It rewords a failed lookup, because Go's error repeats the host three times.
func causeOf(c Chart, err error) string {
	lookup, isLookup := errors.AsType[*net.DNSError](err)
	switch {
	case !isLookup:
		return c.Repository + ": " + withoutLogins(err.Error())
	case lookup.IsNotFound:
		return "this machine's DNS has no address for " + lookup.Name
	}
	return "this machine could not look up " + lookup.Name + ": " + lookup.Err
}

func (d *client) explain(c Chart, err error) error {
	var explained *outcome.Error
	switch {
	case errors.As(err, &explained):
		return explained
	case errors.Is(err, context.Canceled):
		return context.Canceled
	}
	do, other := "check repository, chart and version in the file", "a chart in a folder or file works too: use path instead of repository"
	if c.Name == "" {
		do, other = "check its address", "or download it yourself, and write its path instead"
	}
	why := causeOf(c, err)
	var closed *deniedError
	switch {
	case errors.As(err, &closed):
		more, how := closed.explain(c, d.mirror)
		why, do = why+"; "+more, how+"; otherwise "+do
	case untrusted(err):
		do = "if it has its own authority, set SSL_CERT_FILE to a file with that certificate"
	case !errors.As(err, new(*answerError)):
		do = "make sure that you can reach it from here"
	}
	if d.mirror != "" {
		do += ", and " + Variable
	}
	failed := outcome.CannotTell("cannot download "+c.String(), why, do+"; "+other)
	if errors.Is(err, ErrUnavailable) { // the cause itself may have a signed address
		return failed.Because(ErrUnavailable)
	}
	return failed
}

func decode(text []byte, into any) error {
	if err := json.Unmarshal(text, into); err != nil {
		return errors.New("it sent no valid answer; something else may be listening at that address")
	}
	return nil
}
