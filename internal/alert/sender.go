package alert

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"sync"
	"time"
)

// The kinds of receivers, named as in the file.
const (
	Alertmanager = "alertmanager"
	Webhook      = "webhook"
	Heartbeat    = "heartbeat"
)

// Receiver is one address.
type Receiver struct{ Kind, URL string }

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

	posted     []Alert // open at Alertmanager
	record     record  // of the webhook
	recordName string
}

func (s *Sender) patience() time.Duration { return cmp.Or(s.Patience, 10*time.Second) }

// Send tells the receivers of a round, at most one of each kind.
func (s *Sender) Send(ctx context.Context, r Round, to []Receiver, memories ...Memory) []Delivery {
	return s.each(to, func(to receiver) ([]string, error) {
		switch to.kind {
		case Alertmanager:
			return nil, s.toAlertmanager(ctx, to, r)
		case Webhook:
			return s.toWebhook(ctx, to, r, memories)
		}
		return nil, beat(ctx, to)
	})
}

// Test sends an alert about nothing, and the heartbeat. It leaves the open alerts as they are.
func (s *Sender) Test(ctx context.Context, r Round, severity Severity, to []Receiver) []Delivery {
	// With its time in the subject, Alertmanager does not take a second test for the first.
	r.Alerts = []Alert{{Identity: Identity{"test", "the test of " + r.At.UTC().Format(time.RFC3339), severity},
		Cause: "test", Summary: "this is a test of the alerts, and nothing is wrong", since: r.At}}
	return s.each(to, func(to receiver) ([]string, error) {
		switch to.kind {
		case Alertmanager:
			return nil, testAlertmanager(ctx, to, r)
		case Webhook:
			if err := post(ctx, to, r.message(sourceTest, firing, r.Alerts)); err != nil {
				return nil, err
			}
			return nil, post(ctx, to, r.message(sourceTest, resolved, r.Alerts))
		}
		return nil, beat(ctx, to)
	})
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
		wg.Go(func() { out[i].Notes, out[i].Err = send(receiver{r.Kind, s.UserAgent, u, s.patience()}) })
	}
	wg.Wait()
	return out
}
