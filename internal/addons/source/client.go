package source

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/trace"
)

// Variable is the environment variable for a mirror: https://HOST/PATH is asked at
// MIRROR/HOST/PATH.
const Variable = "BASTIDE_CHARTS_URL"

// Options are how repositories are reached.
type Options struct {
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
	simulated bool // the mirror is a simulated region
}

const (
	attempts = 4
	patience = 5 * time.Minute // for one file
)

func newClient(o Options) (*client, error) {
	d := &client{Options: o, http: http.Client{Transport: trace.HTTP("charts", o.Transport), CheckRedirect: redirect}}
	if d.mirror, _ = o.LookupEnv(Variable); d.mirror == "" {
		return d, nil
	}
	d.mirror = strings.TrimRight(d.mirror, "/")
	if u, err := url.Parse(d.mirror); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery != "" || u.User != nil {
		return nil, outcome.Refuse("charts cannot be downloaded", d.mirror+" is not a valid address", "correct "+Variable+" or unset it")
	}
	return d, nil
}

// redirect follows only to addresses that nobody on the way can change, and shows no token to
// another host.
func redirect(r *http.Request, via []*http.Request) error {
	if r.URL.Scheme != "https" {
		return fmt.Errorf("it leads to %s, which is not https", r.URL.Host)
	}
	if len(via) >= 10 {
		return errors.New("it leads in a circle")
	}
	if r.URL.Host != via[0].URL.Host {
		r.Header.Del("Authorization")
	}
	return nil
}

// answerError is an answer other than success.
type answerError struct {
	status    int
	text      string
	challenge string // what a registry asks for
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
	text, err := d.insist(ctx, address, header, limit)
	switch {
	case err == nil, errors.Is(err, ErrUnavailable), answered(err, http.StatusOK), answered(err, http.StatusNotFound), answered(err, http.StatusGone):
		return text, err
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		err = errors.New("it did not answer in time")
	}
	return nil, unanswered{err}
}

// insist tries again after a failure that may pass.
func (d *client) insist(ctx context.Context, address string, header http.Header, limit int64) ([]byte, error) {
	for n := 1; ; n++ {
		text, err := d.once(ctx, address, header, limit)
		var a *answerError
		settled := errors.As(err, &a) && a.status < 500 && a.status != http.StatusTooManyRequests || errors.Is(err, ErrUnavailable)
		if err == nil || settled || n == attempts || ctx.Err() != nil {
			return text, errors.Join(err, ctx.Err())
		}
		t := time.NewTimer(200 * time.Millisecond << n)
		select {
		case <-ctx.Done():
			t.Stop()
			return nil, ctx.Err()
		case <-t.C:
		}
	}
}

func (d *client) once(ctx context.Context, address string, header http.Header, limit int64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	rest, secure := strings.CutPrefix(address, "https://")
	if !secure {
		return nil, fmt.Errorf("%s does not begin with https://", address)
	}
	if d.mirror != "" {
		address = d.mirror + "/" + rest
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	if header != nil {
		r.Header = header.Clone()
	}
	r.Header.Set("User-Agent", d.UserAgent)
	res, err := d.http.Do(r)
	if err != nil {
		return nil, err
	}
	defer func() { _ = res.Body.Close() }()
	if err := d.noteRegion(res.Header); err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(res.Body, limit+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", address, err)
	case res.StatusCode != http.StatusOK:
		return nil, &answerError{res.StatusCode, words(res.Header, text), res.Header.Get("WWW-Authenticate")}
	case int64(len(text)) > limit:
		return nil, &answerError{res.StatusCode, fmt.Sprintf("more than %d MB", limit>>20), ""}
	}
	return text, nil
}

// words is what an answer says to people. Many servers send a web page with an error.
func words(h http.Header, text []byte) string {
	if !strings.HasPrefix(h.Get("Content-Type"), "text/plain") {
		return ""
	}
	line, _, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
	return line[:min(len(line), 300)]
}

func (d *client) explain(c Chart, err error) error {
	if errors.Is(err, context.Canceled) || errors.As(err, new(*outcome.Error)) {
		return err
	}
	do, other := "check repository, chart and version in the file", "a chart in a folder or file works too: use path instead of repository"
	if c.Name == "" {
		do, other = "check its address", "or download it yourself, and write its path instead"
	}
	var a *answerError
	if !errors.As(err, &a) {
		do = "make sure that you can reach it from here"
	}
	if d.mirror != "" {
		do += ", and " + Variable
	}
	return outcome.CannotTell("cannot download "+c.String(), c.Repository+": "+err.Error(),
		do+"; "+other).Because(err)
}

func decode(text []byte, into any) error {
	if err := json.Unmarshal(text, into); err != nil {
		return errors.New("it sent no valid answer; something else may be listening at that address")
	}
	return nil
}
