package node

import (
	"context"
	"time"

	core "k8s.io/api/core/v1"
)

// announceShutdown reports the node as not Ready, as a kubelet does when Talos begins a reboot or a shutdown. The node
// goes on if no API server answers.
func (k *kubelet) announceShutdown() {
	c, err := k.client()
	if err != nil || !k.runs() {
		return
	}
	k.shuttingDown.Store(true)

	ctx, cancel := context.WithTimeout(k.node.ctx, 2*time.Second)
	defer cancel()
	if o, err := c.Nodes().Get(ctx, k.node.hostname()); err == nil {
		k.noteShutdown(&o.Status)
		_, _ = c.Nodes().UpdateStatus(ctx, o)
	}
}

// noteShutdown sets the condition Ready if a shutdown has begun, and reports whether it has.
func (k *kubelet) noteShutdown(s *core.NodeStatus) bool {
	begun := k.shuttingDown.Load()
	if begun {
		setCondition(s, core.NodeReady, core.ConditionFalse, "KubeletNotReady", "node is shutting down")
	}
	return begun
}
