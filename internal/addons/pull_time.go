package addons

import (
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan/price"
)

const (
	// megabitsPerNode is an estimate of 1 GB for the images of the kubelet, Cilium and the other DaemonSets.
	megabitsPerNode = 8000
	// includedPullTime is what the fixed limits allow for pulls: five nodes behind the smallest gateway.
	includedPullTime = 400 * time.Second
)

// ExtraPullTime returns how much longer a wait that depends on image pulls has to be, because all Instances of a
// private estate share the gateway's bandwidth. Elastic Metal pulls through its own public interface.
func ExtraPullTime(e *estate.Estate) time.Duration {
	rate := price.GatewayMegabits(e.Network.Gateway.Type)
	if e.Public() || rate == 0 {
		return 0
	}

	instances := slices.DeleteFunc(e.Nodes(), func(n estate.Node) bool { return n.Metal != nil })
	seconds := int64(len(instances)) * megabitsPerNode / rate
	return max(0, time.Duration(seconds)*time.Second-includedPullTime)
}

// forStart returns how long a program may take to pull its images and become ready.
func (r *rollout) forStart() time.Duration { return forReady + ExtraPullTime(r.Estate) }
