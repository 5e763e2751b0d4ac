package source

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"

	"bastide/internal/outcome/transfer"
)

// route is the HTTP transport of a client. It allows only https, sends requests to the mirror if there is one, and
// notices answers from a simulated region.
type route struct {
	*client
	next http.RoundTripper
}

func (t route) RoundTrip(asked *http.Request) (*http.Response, error) {
	if asked.URL.Scheme != "https" {
		return nil, fmt.Errorf("%s does not begin with https://", withoutLogins(asked.URL.String()))
	}
	r := asked.Clone(asked.Context())
	r.Header.Set("User-Agent", t.UserAgent)
	if t.mirror != "" && r.Response == nil { // a redirect is followed as it is
		to, err := url.Parse(t.mirror + "/" + r.URL.Host + r.URL.RequestURI())
		if err != nil {
			return nil, err
		}
		r.URL, r.Host = to, ""
	}
	res, err := t.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if err := t.noteRegion(res.Header); err != nil {
		_ = res.Body.Close()
		return nil, err
	}
	if to, err := r.URL.Parse(res.Header.Get("Location")); err == nil && res.Header.Get("Location") != "" {
		res.Header.Set("Location", to.String()) // it is relative to the mirror
	}
	res.Request = asked
	res.Body = transfer.Body(asked.Context(), res.Body)
	return res, nil
}

// oneHost is a transport that uses own for one host, and others for all the rest.
type oneHost struct {
	host        string
	own, others http.RoundTripper
}

func (t oneHost) RoundTrip(r *http.Request) (*http.Response, error) {
	if hostOf(r.URL.Host) == t.host {
		return t.own.RoundTrip(r)
	}
	return t.others.RoundTrip(r)
}

// redirect is the client's policy for redirects. It follows only to https, so that nobody on the way can change the
// answer, and it sends no login or token to another host.
func redirect(r *http.Request, via []*http.Request) error {
	if r.URL.Scheme != "https" {
		return fmt.Errorf("it leads to %s, which is not https", r.URL.Host)
	}
	if len(via) >= 10 {
		return errors.New("it leads in a circle")
	}
	r.Header.Del("Referer") // the address before may be signed
	if hostOf(r.URL.Host) != hostOf(via[0].URL.Host) {
		if r.Method == http.MethodPost { // a request for a token has the login in its body
			return fmt.Errorf("it sends the login on to %s", r.URL.Host)
		}
		r.Header.Del("Authorization")
	}
	return nil
}

var privateParts = regexp.MustCompile(`(://)(?:[^/\s"]*@)?([^?\s"]*)(?:\?[^\s"]*)?`)

// withoutLogins removes logins and query parameters from the URLs in a text. The parameters are removed because a
// URL from an index or a redirect may have a signature in them.
func withoutLogins(text string) string {
	return privateParts.ReplaceAllString(text, "$1$2")
}
