package fetch

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"
	"unicode"

	"bastide/internal/outcome"
	"bastide/internal/outcome/trace"
)

// Status is a server's answer that is not the file.
type Status struct {
	URL  string
	Code int
	Text string // the beginning of what it said, in one line; often empty
}

func (s *Status) Error() string {
	text := fmt.Sprintf("%s answered %d %s", s.URL, s.Code, http.StatusText(s.Code))
	if s.Text != "" {
		text += ": " + s.Text
	}
	return text
}

// passing says whether the same question may get another answer soon.
func (s *Status) passing() bool {
	switch s.Code {
	case http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests:
		return true
	case http.StatusNotImplemented, http.StatusHTTPVersionNotSupported:
		return false
	}
	return s.Code >= 500
}

func newStatus(url string, r *http.Response) *Status {
	text, _ := io.ReadAll(io.LimitReader(r.Body, 2048))
	return &Status{URL: url, Code: r.StatusCode, Text: line(text, r.Header.Get("Content-Type"))}
}

// line is a server's text as far as a terminal should show it.
func line(text []byte, kind string) string {
	if strings.Contains(kind, "html") || strings.HasPrefix(strings.TrimSpace(string(text)), "<") {
		return "" // a page says nothing in one line
	}
	s := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) {
			return ' '
		}
		if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, strings.ToValidUTF8(string(text), ""))
	s = strings.Join(strings.Fields(s), " ")
	if len(s) > 200 {
		s = strings.ToValidUTF8(s[:200], "") + "…"
	}
	return s
}

// ErrNoLength is a server whose answer has no end that could be told from a
// connection that broke.
var ErrNoLength = errors.New("does not say how long the file is, so an end that comes early would not show")

// Changed is the error of a file that is not the one any more whose beginning was
// read. Nothing of the new one was given to the reader.
type Changed struct {
	URL string
	How string
}

func (c *Changed) Error() string {
	return fmt.Sprintf("%s changed during the download: %s", c.URL, c.How)
}

// reminder is the least time between two notices of trouble.
const reminder = 15 * time.Second

// trouble tells why nothing seems to happen: that what failed is tried again.
func (d *download) trouble(err error, until time.Time) {
	if d.o.Notice == nil || !d.told.IsZero() && time.Since(d.told) < reminder {
		return
	}
	d.told = time.Now()
	d.o.Notice(fmt.Sprintf("%v; trying again until %s", err, outcome.Time(until)))
}

// hopeless recognises failures to connect that seldom pass: no server is at
// the address, or the name does not exist.
func hopeless(err error) bool {
	var name *net.DNSError
	return errors.Is(err, syscall.ECONNREFUSED) || errors.As(err, &name) && name.IsNotFound
}

// final says that another attempt would end in the same way.
func final(err error) bool {
	var (
		changed *Changed
		cert    *tls.CertificateVerificationError
		noTLS   tls.RecordHeaderError
	)
	return errors.As(err, &changed) || errors.As(err, &cert) || errors.As(err, &noTLS) ||
		errors.Is(err, ErrRedirect) || errors.Is(err, http.ErrSchemeMismatch)
}

// ErrRedirect is a redirect that is not followed.
var ErrRedirect = errors.New("it redirects to where nothing can be read")

// careful is the client as a download needs it: without a limit for the whole, and
// with redirects that do not give up encryption and lead to a server.
func careful(client *http.Client) *http.Client {
	if client == nil {
		client = &http.Client{Transport: trace.HTTP("download", nil)}
	}
	c := *client
	c.Timeout = 0
	c.Transport = legible{c.Transport}
	c.CheckRedirect = func(r *http.Request, via []*http.Request) error {
		switch to := r.URL; {
		case len(via) >= 10:
			return fmt.Errorf("%w: redirected too often", ErrRedirect)
		case to.Scheme != "http" && to.Scheme != "https":
			return fmt.Errorf("%w: an address with %s, not http or https", ErrRedirect, to.Scheme)
		case to.Host == "":
			return fmt.Errorf("%w: an address without a host", ErrRedirect)
		case via[0].URL.Scheme == "https" && to.Scheme != "https":
			return fmt.Errorf("%w: from https to %s", ErrRedirect, to.Scheme)
		}
		return nil
	}
	return &c
}

// legible refuses a redirect to what is no URL. The client would do so as well, with
// an error that cannot be told from those of a connection.
type legible struct{ under http.RoundTripper }

func (l legible) RoundTrip(r *http.Request) (*http.Response, error) {
	under := l.under
	if under == nil {
		under = http.DefaultTransport
	}
	answer, err := under.RoundTrip(r)
	if err != nil || answer.StatusCode/100 != 3 {
		return answer, err
	}
	if _, bad := url.Parse(answer.Header.Get("Location")); bad != nil {
		_ = answer.Body.Close()
		return nil, fmt.Errorf("%w: an address that is none", ErrRedirect)
	}
	return answer, nil
}
