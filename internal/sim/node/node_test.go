package node_test

import (
	"context"
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/client"
)

// bootstrap sends the one Bootstrap call as soon as the node takes it.
func (r *region) bootstrap(c *client.Client) {
	r.t.Helper()
	r.until("bootstrap", func(ctx context.Context) error { return c.Bootstrap(ctx, &machine.BootstrapRequest{}) })
}

// voters waits until etcd has so many voters and no learner.
func (r *region) voters(c *client.Client, want int) {
	r.t.Helper()
	r.until(fmt.Sprintf("%d voters", want), func(ctx context.Context) error {
		resp, err := c.EtcdMemberList(ctx, &machine.EtcdMemberListRequest{})
		if err != nil {
			return err
		}
		voters := 0
		for _, m := range resp.Messages[0].Members {
			if !m.IsLearner && m.Hostname != "" {
				voters++
			}
		}
		if voters != want || len(resp.Messages[0].Members) != want {
			return fmt.Errorf("%d voters of %d members", voters, len(resp.Messages[0].Members))
		}
		return nil
	})
}
