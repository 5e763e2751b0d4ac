package ownership

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos/reach"
)

// contactTimeout limits the wait for one node, because the cluster may be dead.
const contactTimeout = 4 * time.Second

// askNodes compares the certificates of the running control plane nodes with the bundle. One node that accepts the
// bundle is enough, because an intruder may have configured another. Any obstacle leaves the answer unknown.
func askNodes(ctx context.Context, s *session.Session, inv *scaleway.Inventory) evidence {
	running := slices.DeleteFunc(s.Estate.Nodes(), func(n estate.Node) bool {
		return n.Role != estate.RoleControlPlane || !inv.Runs(n.Name)
	})
	if len(running) == 0 {
		return evidence{}
	}

	v, err := s.Around(inv, session.Request{Limits: reach.Limits{Patience: contactTimeout, Contact: contactTimeout}})
	if err != nil {
		return evidence{}
	}
	v.Live = inv.Live(v.Graph)
	if err := s.Connect(ctx, v); err != nil {
		return evidence{}
	}

	client := &v.Cluster.Reach
	var found evidence
	for i, seen := range contact(ctx, client, running) {
		if seen.State == reach.Ours {
			return evidence{answer: own}
		}
		if seen.State == reach.Foreign {
			found.answer = foreign
			found.why = fmt.Sprintf("%s %s: its certificate is from %s, and the secrets bundle from %s",
				running[i].Name, outcome.OfAnotherCluster, seen.Fingerprint, client.User().Fingerprint())
		}
	}
	return found
}

// contact makes a TLS handshake with all nodes at the same time.
func contact(ctx context.Context, client *reach.Client, nodes []estate.Node) []reach.Contact {
	contacts := make([]reach.Contact, len(nodes))
	addresses := client.At().Nodes

	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() {
			seen, conn := client.Shake(ctx, addresses[n.Name])
			reach.Drop(conn)
			contacts[i] = seen
		})
	}
	all.Wait()

	return contacts
}
