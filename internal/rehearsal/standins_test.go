package rehearsal

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/addons/source"
	"bastide/internal/estate"
)

// publishers is the internet of a test.
type publishers func(*http.Request) (*http.Response, error)

func (p publishers) RoundTrip(r *http.Request) (*http.Response, error) { return p(r) }

func answering(status int, text string) publishers {
	return func(*http.Request) (*http.Response, error) {
		w := httptest.NewRecorder()
		w.WriteHeader(status)
		_, err := w.WriteString(text)
		return w.Result(), err
	}
}

func silent(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func offerFrom(ctx context.Context, t *testing.T, p publishers, needs ...Need) ([]StandIn, error) {
	s := &Stage{Env: t.TempDir(), Region: t.TempDir()}
	cache := t.TempDir()
	o := source.Options{Offline: p == nil, Transport: p, LookupEnv: func(string) (string, bool) { return "", false }}
	return s.Offer(ctx, o, &estate.Estate{Dir: t.TempDir()}, needs, func(string) string { return cache })
}

var (
	inRepository = source.Chart{Repository: "https://charts.example.org", Name: "app", Version: "1.2.3"}
	inRegistry   = source.Chart{Repository: "oci://registry.example.org/app", Name: "app", Version: "1.2.4"}
	atAddress    = source.Manifest("https://example.org/v1/app.yaml")
)

// Only a built-in add-on whose publisher says nothing of the chart gets a stand-in.
func TestWhatGetsAStandIn(t *testing.T) {
	for name, c := range map[string]struct {
		chart      source.Chart
		publishers publishers
		standIn    bool
		words      string
	}{
		"offline":       {inRepository, nil, true, "--offline forbids"},
		"no route":      {inRegistry, func(*http.Request) (*http.Response, error) { return nil, errors.New("no route") }, true, "no route"},
		"a proxy":       {atAddress, answering(403, ""), true, "403 Forbidden"},
		"an outage":     {inRepository, answering(503, ""), true, "503"},
		"no version":    {inRepository, answering(200, "entries: {app: [{version: 1.0.0}]}"), false, "there is no version 1.2.3"},
		"no tag":        {inRegistry, answering(404, ""), false, "404"},
		"no release":    {atAddress, answering(404, ""), false, "404"},
		"other content": {inRepository, answering(200, "entries: {app: [{version: 1.2.3, urls: [a.tgz], digest: abc}]}"), false, "index.yaml says abc"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				for _, addOn := range []string{"built-in", ""} {
					standIns, err := offerFrom(t.Context(), t, c.publishers, Need{c.chart, addOn})
					if c.standIn && addOn != "" {
						if err != nil || len(standIns) != 1 || !strings.Contains(standIns[0].Why, c.words) {
							t.Errorf("stand-ins %v, error %v; want one because of %q", standIns, err, c.words)
						}
					} else if err == nil || !strings.Contains(err.Error(), c.words) {
						t.Errorf("add-on %q: error %v, want %q", addOn, err, c.words)
					}
				}
			})
		})
	}
}

func TestSilentPublishersCostTheirTimeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		standIns, err := offerFrom(t.Context(), t, silent, Need{inRepository, "a"}, Need{inRegistry, "b"}, Need{atAddress, "c"})
		if err != nil || len(standIns) != 3 || time.Since(began) != patience {
			t.Fatalf("after %s: stand-ins %v, error %v", time.Since(began), standIns, err)
		}
		if want := "https://charts.example.org: it did not answer in time"; standIns[0].Why != want {
			t.Errorf("because %q, want %q", standIns[0].Why, want)
		}
	})
}

func TestAnInterruptedDownloadEndsTheRehearsal(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	_, err := offerFrom(ctx, t, func(r *http.Request) (*http.Response, error) { interrupt(); return silent(r) }, Need{inRepository, "a"})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("error %v", err)
	}
}
