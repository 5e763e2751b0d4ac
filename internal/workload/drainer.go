// Package workload keeps a cluster's workloads running while its nodes reboot or go. It speaks only to the API of
// Kubernetes, and does not know which system the nodes run.
//
// A run has one [Drainer], and uses it in this order:
//
//  1. Before the first change, it asks what would stop a drain ([Drainer.Drainable], [Drainer.BlockingBudgets],
//     [Drainer.Healthy]) and what a node would lose ([Drainer.ReadContents]).
//  2. It empties each node: [Drainer.Vacate] for a reboot, [Drainer.Drain] for a removal. Both first wait until the
//     workloads of earlier nodes are ready and the health checks of the file hold. Then they cordon the node, note
//     its workloads in a ConfigMap, and evict its pods as PodDisruptionBudgets allow.
//  3. It waits until the noted workloads are ready again ([Vacancy.AwaitReturn], [Drainer.AwaitReplaced]). If the run
//     is killed before that, the next one finds the note and waits in its place.
//  4. It names those that are left without a node ([Drainer.Unplaced]).
package workload

import (
	"context"
	"slices"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/poll"
)

// Drainer drains the nodes of one run. Set its exported fields before the first use. It is safe for several goroutines.
type Drainer struct {
	Connect      func() (*kube.Client, error) // returns a new client, which the drainer closes
	Nodes        []estate.Node                // those that the file has
	Candidates   []estate.Node                // those of them that can run applications
	Tenants      *estate.Tenants              // nil if the file has none
	HealthChecks []estate.HealthCheck
	Limits       Limits
	Command      string            // optional: what the user ran, for the advice to run it again
	Restoring    bool              // the run restores a snapshot of etcd, so no drain waits for other workloads
	Warn         func(text string) // prints a line that stays, unlike the progress of a step

	// BootID asks a node for the ID of its present boot, and returns nothing if it does not answer.
	BootID func(context.Context, estate.Node) string

	emptied   sync.Map // names of nodes that this run cordoned, and uncordons itself
	retained  sync.Map // UIDs of the deleted claims that this run has warned of
	movesLate sync.Map // names of nodes with pods that can move only after the deletion
	notes     noteStore
	consent   consent
}

// Limits are the deadlines of the drainer's waits.
type Limits struct {
	Call     time.Duration // for one request
	Patience time.Duration // how long a check before the first change waits for an API that does not answer
	Drain    time.Duration // until the pods of a node are gone, and as long again until their workloads are ready
	Shutdown time.Duration // how long a tenant's pod may take to end, once it is deleted after tenants.drainTimeout
	Silence  time.Duration // until Kubernetes notices that a node's server is gone
	poll.Pauses
}

// node returns a node of the file, and says whether the file has it.
func (dr *Drainer) node(name string) (estate.Node, bool) {
	i := slices.IndexFunc(dr.Nodes, func(n estate.Node) bool { return n.Name == name })
	if i < 0 {
		return estate.Node{}, false
	}
	return dr.Nodes[i], true
}

// again is the advice to repeat what the user ran.
func (dr *Drainer) again() advice.Advice {
	if dr.Command == "" {
		return advice.Say("run the command again")
	}
	return advice.Sayf("run `%s` again", dr.Command)
}
