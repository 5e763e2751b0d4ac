// Package rekey does what a rotation of secrets needs inside the cluster.
//
// From Talos it only reads, to prove that new certificates work. In Kubernetes it restarts workloads, writes encrypted
// objects again, renews the tokens of service accounts, and deletes old bootstrap tokens and the list of accepted
// authorities. Through the edge, it takes a node out of DNS while its proxy restarts.
package rekey

import (
	"iter"

	"bastide/internal/edge"
	"bastide/internal/talos/reach"
	"bastide/internal/workload"
)

// Client performs the steps of a rotation. It keeps no state.
type Client struct {
	Reach    *reach.Client             // the way to the nodes
	Drainer  *workload.Drainer         // knows the namespaces of tenants
	Edge     *edge.Router              // restarts the proxy of a public edge
	Tell     func(text string)         // prints a line that stays
	Versions iter.Seq2[string, string] // each node's name and version of Talos, as last observed
}
