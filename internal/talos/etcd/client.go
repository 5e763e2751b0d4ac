// Package etcd reads and maintains etcd through the Talos API of the control plane nodes, and refuses what would cost
// its quorum.
//
// It reads members, alarms, quotas, data files and snapshots. It clears alarms, defragments, hands over the leadership
// and removes members. It neither configures nor reboots a node, and does not ask Kubernetes.
package etcd

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/talos/quorum"
	"bastide/internal/talos/reach"
)

// Client asks and changes the members of etcd. It keeps no state.
type Client struct {
	Reach        *reach.Client                    // the way to the nodes
	Quorum       func(quorum.Reading)             // receives each answer, from several goroutines; optional
	Diagnose     func(Health) problem.Problem     // explains an answer with what the cloud shows
	ResetCommand func(node string) advice.Command // the command that deletes etcd's data on a node
}

// AskVoter makes a request in a new session with a control plane node.
func (c *Client) AskVoter(ctx context.Context, name string, request func(*reach.Session) error) error {
	nodes := c.Reach.Voters()
	i := slices.IndexFunc(nodes, func(n estate.Node) bool { return n.Name == name })
	s, err := c.Reach.Open(nodes[i])
	if err != nil {
		return err
	}
	defer s.Close()
	return request(s)
}
