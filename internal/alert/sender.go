package alert

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"

	"bastide/internal/outcome/problem"
	"bastide/internal/poll"
)

// The kinds of receivers, named as in the file.
const (
	Alertmanager = "alertmanager"
	Webhook      = "webhook"
	Heartbeat    = "heartbeat"
)

// Receiver is one address.
type Receiver struct {
	Kind, URL string
	Chat      Chat // counts only for a webhook
}

// Delivery is what happened at one receiver.
type Delivery struct {
	Kind  string
	Err   error
	Notes []string // what did not keep it from being told
}

// Sender lives as long as its process. It is not safe for concurrent use.
type Sender struct {
	UserAgent string
	Every     time.Duration // between two rounds; 0 if that is not known
	Patience  time.Duration // with one call; 10 seconds by default
	// Sleep waits between two tries of a call. It is optional.
	Sleep func(context.Context, time.Duration)

	posted                []Alert // what this sender found, and Alertmanager has as open
	webhook, alertmanager sharedRecord
}

func (s *Sender) patience() time.Duration { return cmp.Or(s.Patience, 10*time.Second) }

// Send tells the receivers of a round, at most one of each kind. The heartbeat goes last, and only if the others
// have accepted everything: its silence is the only way to tell a person that alerts do not arrive.
func (s *Sender) Send(ctx context.Context, r Round, to []Receiver, memories ...Memory) []Delivery {
	r = r.inRegion()
	deliveries := s.each(WithoutHeartbeat(to), func(to receiver) ([]string, error) {
		if to.kind == Alertmanager {
			return s.toAlertmanager(ctx, to, r, memories)
		}
		return s.toWebhook(ctx, to, r, memories)
	})
	return s.beatAfter(ctx, r, to, deliveries)
}

// beatAfter sends the heartbeat if all deliveries succeeded, and adds its own.
func (s *Sender) beatAfter(ctx context.Context, r Round, to []Receiver, deliveries []Delivery) []Delivery {
	i := slices.IndexFunc(to, isHeartbeat)
	if i < 0 {
		return deliveries
	}
	if r.Simulated && !isLocal(to[i].URL) { // it would hide that the real estate's rounds have stopped
		return append(deliveries, Delivery{Kind: Heartbeat,
			Notes: []string{"no heartbeat was sent, because the estate is simulated and the URL is not on this machine"}})
	}
	if slices.ContainsFunc(deliveries, func(d Delivery) bool { return d.Err != nil }) {
		return append(deliveries,
			Delivery{Kind: Heartbeat, Notes: []string{"no heartbeat was sent, because a receiver of alerts failed"}})
	}
	return append(deliveries, s.each(to[i:i+1], func(to receiver) ([]string, error) { return nil, beat(ctx, to) })...)
}

// isLocal reports whether a URL leads to this machine.
func isLocal(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	ip, err := netip.ParseAddr(u.Hostname())
	return u.Hostname() == "localhost" || (err == nil && ip.IsLoopback())
}

func isHeartbeat(r Receiver) bool { return r.Kind == Heartbeat }

// WithoutHeartbeat returns the receivers of alerts.
func WithoutHeartbeat(all []Receiver) []Receiver {
	return slices.DeleteFunc(slices.Clone(all), isHeartbeat)
}

// Test sends an alert about nothing and, if that arrives, the heartbeat. It leaves the open alerts as they are.
func (s *Sender) Test(ctx context.Context, r Round, severity problem.Severity, to []Receiver) []Delivery {
	// With its time in the subject, Alertmanager does not take a second test for the first.
	r.Alerts = []Alert{{Identity: Identity{
		problem.TestAlert.String(), "the test of " + r.At.UTC().Format(time.RFC3339), severity,
	},
		Cause: problem.TestAlert.String(), Summary: "this is a test of the alerts, and nothing is wrong", since: r.At}}
	r = r.inRegion()
	deliveries := s.each(WithoutHeartbeat(to), func(to receiver) ([]string, error) {
		if to.kind == Alertmanager {
			return nil, testAlertmanager(ctx, to, r)
		}
		if err := r.tell(ctx, to, sourceTest, firing, r.Alerts); err != nil {
			return nil, err
		}
		return nil, r.tell(ctx, to, sourceTest, resolved, r.Alerts)
	})
	return s.beatAfter(ctx, r, to, deliveries)
}

func beat(ctx context.Context, to receiver) error {
	_, _, err := to.call(ctx, http.MethodGet, nil, 0)
	return err
}

// each calls all receivers at the same time.
func (s *Sender) each(all []Receiver, send func(receiver) (notes []string, err error)) []Delivery {
	out := make([]Delivery, len(all))
	var wg sync.WaitGroup
	for i, r := range all {
		out[i].Kind = r.Kind
		u, err := url.Parse(r.URL)
		if err != nil {
			out[i].Err = errors.New("its address is not valid")
			continue
		}
		to := receiver{kind: r.Kind, chat: r.Chat, agent: s.UserAgent, url: u, patience: s.patience(), sleep: s.Sleep}
		if to.sleep == nil {
			to.sleep = func(ctx context.Context, d time.Duration) { _ = poll.Sleep(ctx, d) }
		}
		wg.Go(func() { out[i].Notes, out[i].Err = send(to) })
	}
	wg.Wait()
	return out
}
