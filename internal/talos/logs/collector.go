// Package logs collects what helps to find a fault: logs, events, and the Services that a firewall shuts.
//
// It reads logs, events, services and configurations from Talos, and Events and Services from Kubernetes. It changes
// nothing.
package logs

import (
	"bastide/internal/talos/reach"
)

// Collector reads from the nodes and from Kubernetes.
type Collector struct {
	Reach *reach.Client // the way to the nodes
}
