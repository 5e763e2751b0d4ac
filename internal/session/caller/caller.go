// Package caller finds the public address of the machine that runs a command, for admin.admitCaller.
package caller

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// The flag and the variable that give the address.
const (
	Flag     = "caller-address"
	Variable = estate.CallerVariable
)

// Override is the advice for an address that is wrong or unknown.
const Override = "give this machine's public IPv4 address with --" + Flag + " or " + Variable

const (
	patience      = 10 * time.Second
	longestAnswer = 100 // bytes
)

// Sources are the places that can have the address. The first one that is not empty counts.
type Sources struct {
	Flag     string
	Variable string
	Region   string // the URL of a simulated region
	URL      string // admin.addressUrl

	tls *tls.Config // nil trusts the system's authorities
}

// Address is a caller's address. It is the zero value if no source is set.
type Address struct {
	netip.Addr
	From string // the source, as a message calls it
}

// Find returns the address. It never falls back to the next source after a wrong answer.
func (s Sources) Find(ctx context.Context) (Address, error) {
	switch {
	case s.Flag != "":
		return given("--"+Flag, s.Flag)
	case s.Variable != "":
		return given(Variable, s.Variable)
	case s.Region != "":
		page := fmt.Sprintf("%s/sim/client?pid=%d", strings.TrimRight(s.Region, "/"), os.Getpid())
		return asked(ctx, "the simulated region", page, http.DefaultTransport)
	case s.URL != "":
		return asked(ctx, "admin.addressUrl", s.URL, s.direct())
	}
	return Address{}, nil
}

func given(source, text string) (Address, error) {
	address, err := estate.ParseCaller(text)
	if err != nil {
		return Address{}, outcome.Refuse("cannot use the address in "+source, err.Error(),
			"give this machine's public IPv4 address, such as 198.51.100.7")
	}
	return Address{address, source}, nil
}

func asked(ctx context.Context, source, page string, transport http.RoundTripper) (Address, error) {
	what := "cannot get this machine's address from " + source
	text, err := get(ctx, page, transport)
	if ctx.Err() != nil {
		return Address{}, ctx.Err()
	}
	if err != nil {
		return Address{}, outcome.Refuse(what, err.Error(), advice.Say("try again, or "+Override))
	}

	address, err := estate.ParseCaller(text)
	if err != nil {
		return Address{}, outcome.Refuse(what, "the answer cannot be used: "+err.Error(),
			advice.Say("name a URL that answers with nothing but the address, or "+Override))
	}
	return Address{address, source}, nil
}

// direct returns a transport that takes the same way as connections to the estate do: IPv4, and no proxy.
func (s Sources) direct() http.RoundTripper {
	return &http.Transport{TLSClientConfig: s.tls, DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp4", address)
		}}
}

// get returns the text of a page. It follows no redirect, because the file names the only server that is trusted.
func get(ctx context.Context, page string, transport http.RoundTripper) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, page, nil)
	if err != nil {
		return "", err
	}
	request.Header.Set("Accept", "text/plain")

	client := http.Client{Transport: transport, Timeout: patience,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	answer, err := client.Do(request)
	if failure, is := errors.AsType[*url.Error](err); is {
		return "", failure.Err // without the URL, whose query can have a token
	}
	if err != nil {
		return "", err
	}
	defer func() { _ = answer.Body.Close() }()

	switch code := answer.StatusCode; {
	case code/100 == 3:
		return "", errors.New("it answers with a redirect, which bastide does not follow")
	case code != http.StatusOK:
		return "", fmt.Errorf("it answers with the status %d", code)
	}

	text, err := io.ReadAll(io.LimitReader(answer.Body, longestAnswer+1))
	if err != nil {
		return "", err
	}
	if len(text) > longestAnswer {
		return "", errors.New("its answer is too long for an address")
	}
	return string(text), nil
}
