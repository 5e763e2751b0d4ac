package store

import (
	"context"
	"time"
)

// Changing is what the holder of the lock is doing, so that a watcher can tell that from a failure. It is empty
// before the first plan, while the run waits for an answer, and in the locks of versions that do not know it.
type Changing struct {
	// Nodes may be down now because of the run. Each has the time since when, by the holder's clock.
	Nodes map[string]time.Time `json:"nodes,omitempty"`
	// Kubernetes is since when the run restarts the programs of Kubernetes, on one node after another.
	Kubernetes time.Time `json:"kubernetes,omitzero"`
	// Steps are the IDs of all steps that the run's plans change, done or not.
	Steps []string `json:"steps,omitempty"`
}

// SetChanging sets what the next renewal writes into the lock. The caller must not change c afterwards.
func (h *Held) SetChanging(c Changing) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.changing = c
}

// Renew writes the lock now. If that fails, the next renewal tries again. It must not be called after Release.
func (h *Held) Renew(ctx context.Context) {
	h.renew(context.WithoutCancel(ctx)) // a write that is cut off could leave a version that the release does not know
}

// Since says how long ago a time of the holder's clock was. The clock of this machine does not count.
func (s *State) Since(t time.Time) time.Duration {
	life, err := time.ParseDuration(s.Life)
	if err != nil || s.Expires.IsZero() || t.IsZero() {
		return s.Age
	}
	written := s.Expires.Add(-life)
	return written.Sub(t) + s.Age
}
