package session

import (
	"cmp"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan/price"
	"bastide/internal/talos/reach"
)

const (
	// megabitsPerNode is an estimate of 1 GB for the images of the kubelet, Cilium and the other DaemonSets.
	megabitsPerNode = 8000
	// includedPullTime is what the fixed limits allow for pulls: five nodes behind the smallest gateway.
	includedPullTime = 400 * time.Second
)

// extraPullTime returns how much longer a wait that depends on image pulls has to be, because all Instances of a
// private estate share the gateway's bandwidth. Elastic Metal pulls through its own public interface.
func extraPullTime(e *estate.Estate) time.Duration {
	rate := price.GatewayMegabits(e.Network.Gateway.Type)
	if e.Public() || rate == 0 {
		return 0
	}

	instances := slices.DeleteFunc(e.Nodes(), func(n estate.Node) bool { return n.Metal != nil })
	seconds := int64(len(instances)) * megabitsPerNode / rate
	return max(0, time.Duration(seconds)*time.Second-includedPullTime)
}

// withPullTime lengthens the default limits of the waits that depend on image pulls. It keeps limits that are set.
func withPullTime(l reach.Limits, e *estate.Estate) reach.Limits {
	extra := extraPullTime(e)
	defaults := reach.Defaults()

	l.Etcd = cmp.Or(l.Etcd, defaults.Etcd+extra)
	l.Ready = cmp.Or(l.Ready, defaults.Ready+extra)
	l.Pull = cmp.Or(l.Pull, defaults.Pull+extra)
	return l
}
