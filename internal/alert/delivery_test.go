package alert_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bastide/internal/alert"
	"bastide/internal/alert/alerttest"
)

// hurried does not wait between two tries.
func hurried() *alert.Sender { return &alert.Sender{Sleep: func(context.Context, time.Duration) {}} }

// gate answers with its status in place of a receiver, unless that is 0.
type gate struct {
	URL    string
	status atomic.Int32
}

func newGate(t *testing.T, behind http.Handler) *gate {
	g := &gate{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if status := g.status.Load(); status != 0 {
			w.WriteHeader(int(status))
			return
		}
		behind.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	g.URL = server.URL
	return g
}

func TestACallIsRepeatedWithinTheRound(t *testing.T) {
	const s = time.Second
	now := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC) // the receiver's clock is wrong
	for name, c := range map[string]struct {
		status, failures int
		retryAfter       string
		pauses           []time.Duration
		arrives          bool
	}{
		"busy":                  {429, 1, "7", []time.Duration{7 * s}, true},
		"busy until a time":     {503, 1, now.Add(20 * s).Format(http.TimeFormat), []time.Duration{20 * s}, true},
		"busy for too long":     {429, 1, "3600", nil, false},
		"busy for ever":         {429, 1, "1e300", nil, false},
		"a header of nonsense":  {429, 1, "-soon", []time.Duration{s}, true},
		"broken twice":          {500, 2, "", []time.Duration{s, 2 * s}, true},
		"broken for longer":     {502, 9, "", []time.Duration{s, 2 * s}, false},
		"an address is revoked": {404, 1, "", nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			to := alerttest.Webhook(t)
			var calls atomic.Int32
			front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if int(calls.Add(1)) > c.failures {
					to.ServeHTTP(w, r)
					return
				}
				w.Header().Set("Date", now.Format(http.TimeFormat))
				w.Header().Set("Retry-After", c.retryAfter)
				w.WriteHeader(c.status)
			}))
			defer front.Close()
			var pauses []time.Duration
			sender := alert.Sender{Sleep: func(_ context.Context, d time.Duration) { pauses = append(pauses, d) }}
			err := sender.Send(t.Context(), found(node), hook(front.URL))[0].Err
			if !slices.Equal(pauses, c.pauses) || (err == nil) != c.arrives || (len(to.Heard()) == 1) != c.arrives {
				t.Errorf("after the pauses %v it heard %q: %v", pauses, to.Heard(), err)
			}
		})
	}
}

func TestALateAlertIsFollowedByItsEnd(t *testing.T) {
	to := alerttest.Webhook(t)
	b := &bucket{}
	front := newGate(t, to)
	front.status.Store(http.StatusTooManyRequests)
	first := found(node)
	hurried().Send(t.Context(), first, hook(front.URL), b)
	front.status.Store(0)
	for range 2 { // on other machines
		hurried().Send(t.Context(), found(), hook(front.URL), b)
	}
	if heard := to.Heard(); !slices.Equal(heard, []string{"firing node-down w-1", "resolved node-down w-1"}) {
		t.Fatalf("heard %q", heard)
	}
	late := to.Messages()[0]
	end := to.Messages()[1]
	if !strings.Contains(late.Text, "w-1 (node-down) was found at "+first.At.UTC().Format(time.RFC3339)) {
		t.Errorf("the text is %q", late.Text)
	}
	if !late.Alerts[0].StartsAt.Equal(first.At) || !end.Alerts[0].StartsAt.Equal(first.At) {
		t.Errorf("the alert and its end start at %s and %s, want %s", late.Alerts[0].StartsAt, end.Alerts[0].StartsAt, first.At)
	}
}

// An earlier version knows only the fields that these records have, and takes "open" for what the webhook was told.
func TestRecordsOfTwoVersionsMix(t *testing.T) {
	to := alerttest.Webhook(t)
	b := &bucket{}
	front := newGate(t, to)
	front.status.Store(http.StatusNotFound)
	hurried().Send(t.Context(), found(member), hook(front.URL), b)
	front.status.Store(0)
	for name, text := range b.texts {
		var entries []struct {
			Name string
			Open bool
		}
		if err := json.Unmarshal(text, &entries); err != nil || len(entries) != 1 || entries[0].Open {
			t.Fatalf("an earlier version would not send the alert of %s: %v", text, err)
		}
		b.texts[name] = []byte(`[{"name":"node-down","subject":"w-1","severity":"warning","cause":"node-off","open":true,"at":"2026-12-01T00:00:00Z"}]`)
	}
	hurried().Send(t.Context(), found(node), hook(front.URL), b)
	hears(t, to)
	hurried().Send(t.Context(), found(), hook(front.URL), b)
	hears(t, to, "resolved node-down w-1")
}
