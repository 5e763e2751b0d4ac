package resources

import (
	"context"
	"slices"
	"time"

	"bastide/internal/scaleway/api"
)

// How long each change may take before the wait for it fails: several times the
// longest that was seen.
const (
	ForServer  = 10 * time.Minute // start 20 s, stop 40 s
	ForVolume  = 10 * time.Minute // 5 s
	ForImport  = 30 * time.Minute // 212 s for a disk that is nearly empty
	ForGateway = 10 * time.Minute // 15 s
	ForLB      = 15 * time.Minute // 30 s
	ForNIC     = 5 * time.Minute  // at once, 90 s on a running server
	ForGroup   = 5 * time.Minute  // 1 s
	ForFree    = 5 * time.Minute  // until what was in the way of a deletion is gone
	ForMetal   = 2 * time.Hour    // 4 minutes, and users report more than an hour
)

// ForPostgres bounds one change of a database instance: it is made in 3 minutes,
// and takes 6 for another node type.
const ForPostgres = 30 * time.Minute

// ForZone bounds one change of a DNS zone.
const ForZone = 5 * time.Minute // pending 5 s after each change

// Verdict judges a status by the words that the products share.
func Verdict[S ~string](status S, done ...S) api.Verdict {
	v := api.Verdict{Done: slices.Contains(done, status), Status: string(status)}
	switch status {
	case "error":
		v.Failed = "Scaleway reports an error"
	case "locked":
		v.Failed = "Scaleway locked it"
	}
	return v
}

// Pacing spaces out something that is sent again while it shows no effect.
type Pacing struct{ last time.Time }

// Due says whether it is time to send again, and then begins the next pause.
func (p *Pacing) Due(after time.Duration) bool {
	if !p.last.IsZero() && time.Since(p.last) < after {
		return false
	}
	p.last = time.Now()
	return true
}

// Freed deletes something as soon as nothing depends on it any more. What was
// deleted before may keep holding on for a while: a private network refuses, or
// answers with a server error, for some seconds after its last user is gone.
func (c *Client) Freed(ctx context.Context, remove func() error) error {
	begun := time.Now()
	for {
		err := remove()
		waited := time.Since(begun)
		if err == nil || waited > ForFree || (!api.InUse(err) && !api.Passing(err)) {
			return err
		}
		if ended := api.Sleep(ctx, c.Pace.Next(waited)); ended != nil {
			return api.OrLast(ended, err)
		}
	}
}

// Repeated repeats a change that may be made twice, while it fails temporarily.
func (c *Client) Repeated(ctx context.Context, change func(context.Context) error) error {
	for n := 1; ; n++ {
		err := change(ctx)
		if err == nil || !api.Passing(err) || n == api.Attempts {
			return err
		}
		if ended := api.Sleep(ctx, c.Retry.Pause(n)); ended != nil {
			return api.OrLast(ended, err)
		}
	}
}
