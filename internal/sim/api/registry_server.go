package api

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"bastide/internal/sim/fault"
)

// Registry serves the OCI distribution protocol for the region's namespaces. The region's lock guards it.
type Registry struct {
	region   *Region
	dir      string
	home     string // the default region
	tokens   map[string]registryToken
	uploads  map[string]*upload
	received map[string]bool // REGION/NAMESPACE of each push so far
}

// NewRegistry gives a region its registry, which keeps content in a folder. home is the default region.
func NewRegistry(r *Region, dir, home string) (*Registry, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.registry = &Registry{region: r, dir: dir, home: home,
		tokens: map[string]registryToken{}, uploads: map[string]*upload{}, received: map[string]bool{}}
	return r.registry, errors.Join(os.MkdirAll(filepath.Join(dir, "blobs"), 0o700),
		os.MkdirAll(filepath.Join(dir, "uploads"), 0o700))
}

// registryError is a refusal in the protocol's form.
type registryError struct {
	status        int
	code, message string
}

func (e *registryError) Error() string { return e.message }

// registryCall is one request to the registry.
type registryCall struct {
	*Registry
	req             *http.Request
	name            imageName
	kind, reference string // as in the path
	namespace       *registryNamespace
	answer          answer
	download        *os.File // replaces the answer's body
	detail          []doc    // of a refusal
}

var registryPath = regexp.MustCompile(`^/v2/([a-z0-9-]+/[a-z0-9._/-]+)/(blobs/uploads|blobs|manifests|tags)/([^/]*)$`)

// ServeHTTP answers a call: faults, token, handler, log.
func (g *Registry) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if strings.HasPrefix(req.URL.Path, RegistryTokenPath) && req.Method != http.MethodGet {
		http.NotFound(w, req) // containerd tries OAuth first, which must not count as a change
		return
	}
	r := g.region
	end := r.Outside("registry", req.URL.Path, req.URL.RawQuery, req)
	f := r.faults.HTTP(req.Method, req.URL.Path, req.URL.Query(), nil)
	c := &registryCall{Registry: g, req: req}
	killed := c.suffer(f)
	if c.answer.cut {
		c.answer.status = 0
	}
	end(c.answer.status, c.answer.effects, f, killed, "")
	if c.download != nil {
		defer func() { _ = c.download.Close() }()
	}
	if c.download == nil || c.answer.cut {
		send(w, c.answer, f)
		return
	}
	for name, values := range c.answer.header {
		w.Header()[name] = values
	}
	http.ServeContent(w, req, "", time.Time{}, c.download)
}

// suffer handles the call as far as the fault script lets it, and says when the script killed the caller.
func (c *registryCall) suffer(f *fault.HTTP) (killed string) {
	r := c.region
	due := r.faults.DueAtHTTP(c.req.Method, c.req.URL.Path)
	r.happen(due.Before)
	after := func() bool { return false }
	if fault.Mutates(c.req.Method) {
		if c.answer.cut, after = r.faults.Mutating(c.req.Method, c.req.URL.Path); c.answer.cut {
			return "before"
		}
	}
	if f != nil && f.Hang { // the server notices only after the body that a client has left
		_, _ = io.Copy(io.Discard, c.req.Body)
	}
	var passed bool
	if c.answer, passed = r.intercept(c.req.Context(), f); !passed {
		return ""
	}
	c.answer = answer{status: http.StatusOK, cut: f != nil && f.ApplyThenDrop,
		header: http.Header{"Docker-Distribution-Api-Version": {"registry/2.0"}}}
	if err := c.handle(); err != nil {
		no, ok := errors.AsType[*registryError](err)
		if !ok {
			no = &registryError{http.StatusInternalServerError, "UNKNOWN", err.Error()}
		}
		refusal := doc{"code": no.code, "message": no.message, "detail": c.detail}
		_ = c.reply(no.status, doc{"errors": []doc{refusal}}) // only strings
	}
	r.happen(due.After)
	if after() {
		c.answer.cut = true
		return "after"
	}
	return ""
}

func (c *registryCall) handle() error {
	c.region.mu.Lock()
	defer c.region.mu.Unlock()
	m := registryPath.FindStringSubmatch(c.req.URL.Path)
	switch {
	case strings.HasPrefix(c.req.URL.Path, RegistryTokenPath):
		return c.issueToken()
	case c.req.URL.Path == "/v2/":
		c.name = parseImageName(c.req.Host)
		return c.authorize()
	case m == nil:
		return &registryError{http.StatusNotFound, "NAME_INVALID", "invalid repository name"}
	}
	c.name = parseImageName(c.req.Host + "/" + m[1])
	c.kind = m[2]
	c.reference = m[3]
	switch err := c.authorize(); {
	case err != nil:
		return err
	case c.kind == "blobs/uploads":
		return c.pushBlob()
	case c.kind == "manifests" && c.req.Method == http.MethodPut && c.reference != "":
		return c.pushManifest()
	case fault.Mutates(c.req.Method):
		return &registryError{http.StatusMethodNotAllowed, "UNSUPPORTED", "the operation is unsupported"}
	case c.kind == "tags":
		return c.listTags()
	}
	return c.pull()
}

func (c *registryCall) reply(status int, body doc) (err error) {
	c.answer.status = status
	c.answer.isJSON = true
	c.answer.body, err = json.Marshal(body)
	return err
}
