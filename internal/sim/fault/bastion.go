package fault

import (
	"errors"
	"time"
)

// Bastion delays the connections to the gateways' bastions, as a long distance does.
type Bastion struct {
	// RoundTrip, in the region's time, is how long bytes take to a bastion and back. It holds for new
	// connections, and so for all calls of Talos and Kubernetes in them.
	RoundTrip Duration `yaml:"roundTrip" json:"roundTrip,omitempty"`
}

func (b Bastion) check() error {
	if b.RoundTrip < 0 {
		return errors.New("roundTrip is negative")
	}
	return nil
}

// RoundTrip is that of the bastions, in the region's time.
func (e *Engine) RoundTrip() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	return time.Duration(e.script.Bastion.RoundTrip)
}
