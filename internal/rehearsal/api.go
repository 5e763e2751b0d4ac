package rehearsal

import (
	"context"
	"net/http"
	"net/url"
	"sync"
	"time"
)

// API is a transport to the Kubernetes API of a rehearsal, whatever host a request names. If calls keep failing, it
// opens the door again, because the node or the gateway behind it may be gone. It is safe for concurrent use.
type API struct {
	Play *Play

	mu        sync.Mutex
	door      *doorProcess
	server    *url.URL
	transport *http.Transport
	failing   time.Time // since when; zero after an answer
}

// reopenAfter is how long calls may fail with the same door.
const reopenAfter = 5 * time.Second

// RoundTrip sends a request as an admin.
func (a *API) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	transport, err := a.route(req)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	resp, err := transport.RoundTrip(req)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil {
		a.failing = time.Time{}
	} else if a.failing.IsZero() && transport == a.transport {
		a.failing = began
	}
	return resp, err
}

// route points a request to the door's server.
func (a *API) route(req *http.Request) (_ *http.Transport, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.failing.IsZero() && time.Since(a.failing) > reopenAfter {
		a.closeDoor()
	}
	if a.door == nil {
		if a.door, err = a.Play.startDoor(context.WithoutCancel(req.Context())); err != nil {
			return nil, err
		}
		if a.server, a.transport, err = transportFor(a.door.kubeconfig, a.door.proxy); err != nil {
			a.closeDoor()
			return nil, err
		}
	}
	req.URL.Host = a.server.Host
	req.Host = ""
	return a.transport, nil
}

// Close closes the door. The next call opens it again.
func (a *API) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closeDoor()
}

func (a *API) closeDoor() {
	if a.door != nil {
		_ = a.door.stop() // the calls have reported their own errors
	}
	a.door = nil
	a.failing = time.Time{}
}
