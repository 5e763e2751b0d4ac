// Package api does, once for all kinds of resource, what the official SDK does not:
// transport.go repeats calls and sets time limits, paging.go reads listings to their end,
// ensure.go makes a thing once, wait.go waits for a wanted state, explain.go says what an
// error means and what to do.
package api

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/trace"

	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Options says for which estate and how to reach Scaleway.
type Options struct {
	Estate    *estate.Estate
	UserAgent string // such as "bastide/1.2"; added to the SDK's own
	// LookupEnv reads the environment; nil means os.LookupEnv.
	LookupEnv func(string) (string, bool)
	// Decorators wrap the network, first one outermost: ReadOnly, Guard.
	Decorators []Decorator
	Retry      Retry // zero fields take their defaults
	Pace       Pace  // zero fields take their defaults
	// StockWait is how long a server that is out of stock is asked for again; 0 asks once.
	StockWait time.Duration
	// Notice tells a person why a call takes long: that it fails temporarily and
	// until when it is repeated. nil says nothing.
	Notice func(string)
	// Learnt gets every password that is created or read, so that no output ever
	// holds one; nil is allowed.
	Learnt func(secrets ...string)

	Opened func(closeIdle func()) // gets each pool of connections; optional
}

// Caller is who calls Scaleway, for which project, and how patiently. It is safe for
// concurrent use.
type Caller struct {
	Project string
	Region  scw.Region
	Zone    scw.Zone
	Retry   Retry
	Pace    Pace
	access  Access
	letIn   *atomic.Bool // a call succeeded, so the key is no new one

	StockWait time.Duration // see AwaitStock
	notice    func(string)  // may be nil

	// Listed gets each entry of each listing and may change it; optional.
	Listed func(entry any)
}

// In is the same caller for another zone.
func (c *Caller) In(zone scw.Zone) *Caller {
	there := *c
	there.Zone = zone
	return &there
}

// Settings reads what environment and configuration file say.
func (o Options) Settings() (*Settings, Profile, error) {
	s := &Settings{lookup: o.LookupEnv}
	if s.lookup == nil {
		s.lookup = os.LookupEnv
	}
	p, err := s.profile()
	return s, p, err
}

func (s *Settings) disagreements(p Profile, file estate.Scaleway) {
	for _, d := range []struct{ what, have, want string }{
		{"project", p.Project, file.Project}, {"region", p.Region, file.Region}, {"zone", p.Zone, file.Zones[0]},
	} {
		if d.have != "" && d.have != d.want {
			s.Warnings = append(s.Warnings, fmt.Sprintf("your Scaleway settings have the default %s %s; bastide uses %s from the file", d.what,
				d.have, d.want))
		}
	}
}

// Connect reads the settings and makes the SDK's client. It makes no call. Warnings name
// settings that were found and not followed: project, region and zone always come from
// the file.
func Connect(o Options) (*Caller, *scw.Client, []string, error) {
	s, p, err := o.Settings()
	if err != nil {
		return nil, nil, s.Warnings, err
	}
	s.disagreements(p, o.Estate.Scaleway)
	c := &Caller{
		Project: o.Estate.Scaleway.Project, Region: scw.Region(o.Estate.Scaleway.Region), Zone: scw.Zone(o.Estate.Scaleway.Zones[0]),
		Retry: o.Retry.orDefaults(), Pace: o.Pace.orDefaults(), access: Access{Key: p.AccessKey, From: p.KeyFrom},
		letIn: new(atomic.Bool), StockWait: o.StockWait, notice: o.Notice,
	}
	if p.APIURL != "" {
		c.access.Endpoint = p.URLFrom
	}
	client, err := c.client(p, o)
	return c, client, s.Warnings, err
}

func (c *Caller) client(p Profile, o Options) (*scw.Client, error) {
	if p.SecretKey == "" || p.AccessKey == "" {
		return nil, outcome.Refuse("cannot read anything at Scaleway", "there is no API key",
			"set SCW_ACCESS_KEY and SCW_SECRET_KEY, or run scw init")
	}
	if u, err := url.Parse(p.APIURL); p.APIURL != "" && (err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "") {
		return nil, outcome.Refuse("Scaleway cannot be reached", fmt.Sprintf("%s is not the address of an API", p.APIURL),
			"correct it in "+c.access.Endpoint)
	}
	if o.Learnt != nil {
		o.Learnt(p.SecretKey)
	}
	options := []scw.ClientOption{
		scw.WithAuth(p.AccessKey, p.SecretKey),
		scw.WithHTTPClient(&http.Client{
			Transport: &metadata{&headers{o.Transport(jsonAPI{}, p.Insecure), c.letIn}},
			// The API never redirects; a server that does must not get the secret key.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}),
		scw.WithDefaultProjectID(c.Project), scw.WithDefaultRegion(c.Region), scw.WithDefaultZone(c.Zone),
		scw.WithUserAgent(cmp.Or(o.UserAgent, "bastide")),
	}
	if p.APIURL != "" {
		options = append(options, scw.WithAPIURL(strings.TrimRight(p.APIURL, "/")))
	}
	client, err := scw.NewClient(options...)
	if err != nil {
		// The SDK names the setting that it dislikes, and its value unless that is a key.
		why := strings.ReplaceAll(strings.TrimPrefix(err.Error(), "scaleway-sdk-go: "), p.SecretKey, "(hidden)")
		return nil, outcome.Refuse("the Scaleway settings cannot be used", why,
			"correct that setting in the environment, the scw configuration file or the estate file")
	}
	return client, nil
}

// Transport tries calls again that speak a protocol.
func (o Options) Transport(p protocol, insecure bool) http.RoundTripper {
	service := "storage"
	if _, api := p.(jsonAPI); api {
		service = "scaleway"
	}
	return &retrying{protocol: p, next: o.network(service, insecure), retry: o.Retry.orDefaults(),
		trouble: trouble{notice: o.Notice}}
}

// network is the way out, with the decorators around it.
func (o Options) network(service string, insecure bool) http.RoundTripper {
	network := trace.HTTP(service, o.connections(insecure))
	for i := len(o.Decorators) - 1; i >= 0; i-- {
		network = o.Decorators[i](network)
	}
	return network
}

// connections is a pool of its own, unless a test program has replaced the network.
func (o Options) connections(insecure bool) http.RoundTripper {
	base, usual := http.DefaultTransport.(*http.Transport)
	if !usual {
		return http.DefaultTransport
	}
	base = base.Clone()
	base.DialContext = dialer.DialContext
	base.MaxIdleConnsPerHost = 32
	if insecure {
		base.TLSClientConfig = &tls.Config{InsecureSkipVerify: true} // the user's explicit wish
	}
	if o.Opened != nil {
		o.Opened(base.CloseIdleConnections)
	}
	return base
}

// Decorator wraps the transport. Decorators see every attempt of every call, on
// its way to the network.
type Decorator func(http.RoundTripper) http.RoundTripper

// ErrReadOnly is how a call fails that would change something in a dry run.
var ErrReadOnly = errors.New("a dry run changes nothing")

// ReadOnly lets reads through and refuses everything else: a dry run that is
// dry whatever the code above it tries.
func ReadOnly() Decorator {
	return func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(req *http.Request) (*http.Response, error) {
			if req.Method != http.MethodGet && req.Method != http.MethodHead {
				return nil, fmt.Errorf("%s %s was not sent: %w", req.Method, req.URL.Path, ErrReadOnly)
			}
			return next.RoundTrip(req)
		})
	}
}

// Guard asks before every call that would change something, and fails it with
// what allowed says. It is for a condition that the right to change anything
// depends on, such as a lock that is held.
func Guard(allowed func(context.Context) error) Decorator {
	return func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(req *http.Request) (*http.Response, error) {
			if req.Method != http.MethodGet && req.Method != http.MethodHead {
				if err := allowed(req.Context()); err != nil {
					return nil, &guardedError{err}
				}
			}
			return next.RoundTrip(req)
		})
	}
}

// guardedError is a call that was not sent because it is not allowed any more.
type guardedError struct{ err error }

// held says that a decorator did not let a call go out.
func held(err error) bool {
	var guarded *guardedError
	return errors.Is(err, ErrReadOnly) || errors.As(err, &guarded)
}

func (e *guardedError) Error() string { return e.err.Error() }
func (e *guardedError) Unwrap() error { return e.err }

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(req *http.Request) (*http.Response, error) { return f(req) }
