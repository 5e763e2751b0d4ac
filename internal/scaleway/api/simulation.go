package api

import (
	"net/http"
	"sync/atomic"
)

// RegionHeader is in the answers of a simulated region, and in none of Scaleway's.
const RegionHeader = "Bastide-Region"

// NoteSimulation returns a decorator that sets simulated when a simulated region answers, and atScaleway when a
// request succeeds elsewhere.
func NoteSimulation(simulated, atScaleway *atomic.Bool) Decorator {
	return func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(req *http.Request) (*http.Response, error) {
			res, err := next.RoundTrip(req)
			if err == nil && res.Header.Get(RegionHeader) != "" {
				simulated.Store(true)
			} else if err == nil && res.StatusCode == http.StatusOK {
				atScaleway.Store(true)
			}
			return res, err
		})
	}
}
