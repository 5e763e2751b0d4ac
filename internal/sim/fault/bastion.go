package fault

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// Bastion sets the distance to the gateways' bastions, and chooses among readings of what is unknown about them.
type Bastion struct {
	// RoundTrip, in the region's time, is how long bytes take to a bastion and back. It holds for new
	// connections, and so for all calls of Talos and Kubernetes in them.
	RoundTrip Duration `yaml:"roundTrip" json:"roundTrip,omitempty"`
	// ResetsRanges allows 0.0.0.0/0 again whenever a call switches a bastion on.
	ResetsRanges bool `yaml:"resetsRanges" json:"resetsRanges,omitempty"`
	// CutsConnections ends all connections of a bastion when its allowed ranges change.
	CutsConnections bool `yaml:"cutsConnections" json:"cutsConnections,omitempty"`
	// PortOnlyIfOn refuses to create a gateway with a port for a bastion that is off.
	PortOnlyIfOn bool `yaml:"portOnlyIfOn" json:"portOnlyIfOn,omitempty"`
	// Refusal is empty for OpenSSH's behaviour, which names the reason.
	Refusal Refusal `yaml:"refusal" json:"refusal,omitempty"`
	// Channels limits the channels of one SSH connection, including those that still connect; 0 is no limit.
	Channels int `yaml:"channels" json:"channels,omitempty"`
	// DeadAttachments is how many of a gateway's first attachments are ready without leading into their network.
	DeadAttachments uint `yaml:"deadAttachments" json:"deadAttachments,omitempty"`
}

// Refusal is how a bastion reports that it could not connect to a private address.
type Refusal string

// The refusals that differ from OpenSSH's.
const (
	RefusalBare        Refusal = "bare"        // rejects the channel without a reason
	RefusalAfterAccept Refusal = "afterAccept" // accepts the channel before it connects, and closes it on failure
)

func (b Bastion) check() error {
	if b.RoundTrip < 0 {
		return errors.New("roundTrip is negative")
	}
	if b.Channels < 0 {
		return errors.New("channels is negative")
	}
	if b.Refusal != "" && b.Refusal != RefusalBare && b.Refusal != RefusalAfterAccept {
		return fmt.Errorf("refusal is %q, neither bare nor afterAccept", b.Refusal)
	}
	return nil
}

// Bastion returns the script's settings for bastions, or else the seed's.
func (e *Engine) Bastion() Bastion {
	e.mu.Lock()
	defer e.mu.Unlock()
	return cmp.Or(e.script.Bastion, e.seeded.Bastion)
}

// RoundTrip is that of the bastions, in the region's time.
func (e *Engine) RoundTrip() time.Duration {
	return time.Duration(e.Bastion().RoundTrip)
}
