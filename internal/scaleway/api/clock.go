package api

import (
	"net/http"
	"sync"
	"time"
)

// Clock compares this machine's clock with the Date header of answers. It makes no call of its own.
type Clock struct {
	mu    sync.Mutex
	known bool          // an answer has been seen
	took  time.Duration // of the quickest answer, which is the most exact
	ahead time.Duration
}

// Watch is the Decorator that shows answers to the clock.
func (c *Clock) Watch(next http.RoundTripper) http.RoundTripper {
	return roundTrip(func(req *http.Request) (*http.Response, error) {
		sent := time.Now()
		res, err := next.RoundTrip(req)
		if err != nil {
			return res, err
		}
		if date, err := http.ParseTime(res.Header.Get("Date")); err == nil {
			c.see(sent, time.Now(), date)
		}
		return res, nil
	})
}

// see notes the least difference that explains an answer. The server read its clock between sent and
// received, and cut off the fraction of the second.
func (c *Clock) see(sent, received, date time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if took := received.Sub(sent); !c.known || took < c.took {
		c.known = true
		c.took = took
		c.ahead = max(0, sent.Sub(date)-time.Second) + min(0, received.Sub(date))
	}
}

// Ahead is how far this machine's clock is ahead at least; negative if it is behind, and 0 before any answer.
func (c *Clock) Ahead() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ahead
}
