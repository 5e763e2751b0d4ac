package sim

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"time"

	"bastide/internal/sim/api"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/host"
)

// StartInMemory starts a region without sockets or processes, which can run in the fake time of testing/synctest. The
// caller gives it its hardware. Only the returned transport reaches it. apiSpeed shortens the delays of the API, and
// not the days of object storage.
func StartInMemory(o Options, hardware api.Options, apiSpeed float64) (*Region, http.RoundTripper, error) {
	r := &Region{Access: o.Access, clock: clock.New(apiSpeed), host: host.New(o.Dir, o.Log), inMemory: services{}}
	r.parts = append(r.parts, r.host)
	hardware.Clock = r.clock
	hardware.Default = o.Access.Project
	hardware.Export = r.exportDisk
	hardware.Objects = func(region, bucket, key string) (api.Object, error) {
		return diskImage(r.store, region, bucket, key)
	}
	handler := api.New(hardware)
	r.Access.URL = r.inMemory.add(handler)
	err := errors.Join(r.serveObjects(o, handler), r.serveElsewhere(o, handler), r.serveFactory(o, handler),
		r.serveRegistry(o, handler), handler.Seed(o.Seed))

	r.Access.PID = os.Getpid()
	return r, r.inMemory, errors.Join(err, r.Access.write(o.Dir))
}

// services are handlers by their addresses.
type services map[string]http.Handler

func (s services) add(handler http.Handler) (url string) {
	address := fmt.Sprint("127.0.0.1:", len(s)+1)
	s[address] = handler
	return "http://" + address
}

func (s services) RoundTrip(sent *http.Request) (*http.Response, error) {
	var body []byte
	err := sent.Context().Err()
	if sent.Body != nil {
		var unread error
		body, unread = io.ReadAll(sent.Body)
		err = errors.Join(err, unread, sent.Body.Close())
	}
	if s[sent.URL.Host] == nil {
		err = errors.New("the simulated region has no host " + sent.URL.Host)
	}
	if err != nil {
		return nil, err
	}
	received := sent.Clone(sent.Context())
	received.Body = io.NopCloser(bytes.NewReader(body))
	received.Host = sent.URL.Host
	received.RequestURI = sent.URL.RequestURI()
	received.RemoteAddr = "127.0.0.1:1"
	received.Header.Set("Content-Length", fmt.Sprint(len(body)))
	recorder := httptest.NewRecorder()
	recorder.Header().Set("Date", time.Now().UTC().Format(http.TimeFormat))
	if !answers(s[sent.URL.Host], recorder, received) {
		return nil, cmp.Or(sent.Context().Err(), io.ErrUnexpectedEOF)
	}
	answer := recorder.Result()
	answer.Request = sent
	for name, values := range answer.Header.Clone() { // as a client does when it reads them
		delete(answer.Header, name)
		answer.Header[http.CanonicalHeaderKey(name)] = values
	}
	return answer, nil
}

// answers serves a request, and reports false if a fault rule has cut the connection.
func answers(h http.Handler, w http.ResponseWriter, r *http.Request) bool {
	defer func() {
		cause := recover()
		if err, _ := cause.(error); cause != nil && !errors.Is(err, http.ErrAbortHandler) {
			panic(cause)
		}
	}()

	h.ServeHTTP(w, r)
	return true
}
