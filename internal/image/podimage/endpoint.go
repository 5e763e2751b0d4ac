package podimage

import (
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
)

const registryVariable = "BASTIDE_REGISTRY_URL"

// Rehearsed says whether the registry is that of a simulated region on this machine.
func Rehearsed(lookupEnv func(string) (string, bool)) bool {
	u, err := url.Parse(variable(lookupEnv, registryVariable))
	return err == nil && onLoopback(u)
}

func variable(lookupEnv func(string) (string, bool), name string) string {
	if lookupEnv == nil {
		return os.Getenv(name)
	}
	value, _ := lookupEnv(name)
	return value
}

func onLoopback(u *url.URL) bool {
	return u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()
}

// endpoint returns the registry that belongs to the profile's API, so that no key goes to the wrong one.
func endpoint(host string, p api.Profile, named string) (*url.URL, error) {
	const what = "cannot use the container registry"
	atScaleway := p.APIURL == "" || strings.TrimRight(p.APIURL, "/") == "https://api.scaleway.com"
	u, err := url.Parse(named)
	switch {
	case atScaleway && named == "":
		return &url.URL{Scheme: "https", Host: host}, nil
	case atScaleway:
		return nil, outcome.Refuse(what, registryVariable+" is set, but nodes at Scaleway pull from "+host,
			"unset "+registryVariable)
	case named == "":
		return nil, outcome.Refuse(what, p.URLFrom+" names another API than Scaleway's, whose registry is not known",
			"set "+registryVariable+" to the address of that registry")
	case err != nil || u.Host == "" || strings.Trim(u.Path, "/") != "",
		u.Scheme != "https" && (u.Scheme != "http" || !onLoopback(u)):
		return nil, outcome.Refuse(what, registryVariable+" is neither https://HOST nor http://127.0.0.1:PORT",
			"correct "+registryVariable)
	}
	return u, nil
}

// protocol tells the transport which calls to a registry it may repeat.
type protocol struct{}

func (protocol) String() string { return "the container registry" }

// Readable accepts all answers, because digests check them.
func (protocol) Readable(*http.Request, *http.Response, []byte) error { return nil }

// Repeatable leaves out the content of a blob. A registry keeps the part that it got, so that needs a new upload.
func (protocol) Repeatable(req *http.Request) bool {
	return req.Method != http.MethodPut || !req.URL.Query().Has("digest")
}

// Passing holds for the failures of a server.
func (protocol) Passing(res *http.Response) bool {
	return res.StatusCode >= http.StatusInternalServerError
}
