package node_test

import (
	"context"
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/client"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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

// readyNodes waits until so many Kubernetes nodes are Ready.
func (r *region) readyNodes(c *client.Client, want int) {
	r.t.Helper()
	k := r.kube(c)
	r.until(fmt.Sprintf("%d ready nodes", want), func(ctx context.Context) error {
		list, err := k.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
		if err != nil {
			return err
		}
		ready := 0
		for _, o := range list.Items {
			for _, cond := range o.Status.Conditions {
				if cond.Type == core.NodeReady && cond.Status == core.ConditionTrue {
					ready++
				}
			}
		}
		if ready != want {
			return fmt.Errorf("%d of %d nodes ready", ready, len(list.Items))
		}
		return nil
	})
}
