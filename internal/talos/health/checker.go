// Package health says whether a node works, why it does not, and whether waiting helps.
//
// It reads services, static pods, volumes and logs from Talos, and Nodes and pods from Kubernetes, where it also tries
// a write as a dry run. Its only change is to start a service that Talos gave up on, once in a run.
package health

import (
	"sync"

	"bastide/internal/talos/reach"
)

// Checker examines nodes.
type Checker struct {
	Reach   *reach.Client // the way to the nodes
	Revived *sync.Map     // services that this run started again
}
