package node

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/config"

	"bastide/internal/sim/clock"
	"bastide/internal/sim/kube"
)

// Limits in real time for a fast region.
const (
	shortestBeat = 2 * time.Second
	// A younger lease is not renewed. With the shortest beat that makes five renewals in the controller manager's
	// shortest grace period, as in a real cluster.
	youngLease  = 3 * time.Second
	reportLimit = 10 * time.Second
)

// errLogged is a failure that another program of the node has logged. The next beat tries again.
var errLogged = errors.New("see the log of controller-runtime")

// heartbeat keeps a kubelet's Node up to date. While nothing changes, it only renews the lease.
type heartbeat struct {
	kubelet *kubelet
	client  *kube.Client
	clock   clock.Clock
	news    <-chan struct{} // of the Node and its mirror pods
}

// nodeFacts is what a report depends on, and what can change without a poke.
type nodeFacts struct {
	config                config.Provider
	specification         string
	address               netip.Addr
	disk                  int64
	halting, shuttingDown bool
}

// keepReporting reports the node until the context ends.
func keepReporting(ctx context.Context, k *kubelet) {
	n := k.node
	c, err := k.client()
	if err != nil {
		return // only before it has joined
	}

	own := []kube.Selection{{Path: "/api/v1/nodes", Fields: "metadata.name=" + n.hostname()}}
	if n.isControlPlane() {
		own = append(own, kube.Selection{Path: "/api/v1/namespaces/kube-system/pods",
			Fields: "spec.nodeName=" + n.hostname()})
	}
	h := heartbeat{kubelet: k, client: c, clock: n.farm.opt.Clock, news: c.News(ctx, own...)}

	for ctx.Err() == nil {
		reported := h.facts()
		done := h.try(ctx, k.report)
		for h.awaitBeat(ctx) && done && h.isCurrent(reported) {
			done = h.try(ctx, h.renew)
		}
	}
}

// try makes one attempt, and says whether it succeeded.
func (h heartbeat) try(ctx context.Context, do func(context.Context) error) bool {
	limited, cancel := context.WithTimeout(ctx, reportLimit)
	defer cancel()

	err := do(limited)
	if err != nil && !errors.Is(err, errLogged) && ctx.Err() == nil {
		h.kubelet.node.logOf("kubelet").add("error updating node status, will retry: " + err.Error())
	}
	return err == nil
}

// awaitBeat waits for the kubelet's next period. It returns false if a poke or the context's end comes first.
func (h heartbeat) awaitBeat(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-h.kubelet.wake:
		return false
	case <-time.After(clock.UntilBeat(max(h.clock.Scale(kubeletPeriod), shortestBeat))):
		return true
	}
}

func (h heartbeat) facts() nodeFacts {
	k, n := h.kubelet, h.kubelet.node
	return nodeFacts{config: n.config(), address: n.nodeIP(), disk: n.ephemeralSize(),
		specification: k.specification().Metadata().Version().String(),
		halting:       n.halting.Load(), shuttingDown: k.shuttingDown.Load()}
}

// isCurrent says whether another report would change nothing. In a drill, nodes learn their capacity from each other.
func (h heartbeat) isCurrent(reported nodeFacts) bool {
	recent := time.Since(h.kubelet.told) <= h.clock.Scale(statusPeriod)
	return !kube.Arrived(h.news) && recent && h.facts() == reported && h.kubelet.node.farm.drill() == nil
}

// renew renews the lease unless it is young, and always long before the kubelet forgets Talos's permission.
func (h heartbeat) renew(ctx context.Context) error {
	k := h.kubelet
	young := min(youngLease, h.clock.Scale(authorizedTime)/4)
	if k.lease != nil && time.Since(k.lease.Spec.RenewTime.Time) < young {
		return nil
	}

	if err := k.renewLease(ctx, h.client); err != nil {
		return err
	}

	k.mu.Lock()
	defer k.mu.Unlock()
	k.heard = time.Now()
	return nil
}
