package node

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/siderolabs/net"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// etcdAddresses are the member's advertised addresses: those in the advertised subnets, or
// the first one.
func (n *node) etcdAddresses() []netip.Addr {
	subnets := n.config().Cluster().Etcd().AdvertisedSubnets()
	all := n.addresses()
	if len(subnets) == 0 {
		return all[:min(1, len(all))]
	}
	found, err := net.FilterIPs(all, subnets)
	if err != nil {
		return nil
	}
	return found
}

func (n *node) etcdURLs(port int) []string {
	var urls []string
	for _, a := range n.etcdAddresses() {
		urls = append(urls, "https://"+netip.AddrPortFrom(a, uint16(port)).String())
	}
	return urls
}

// join asks the members until one admits it.
func (e *etcdService) join(ctx context.Context) (cluster string, id uint64, err error) {
	n := e.node
	n.console.printf("etcd is waiting to join the cluster, if this node is the first node in the cluster, please run `talosctl bootstrap` against one of the following IPs: %v", n.addresses())
	e.membership.enter(phaseJoining, 0)
	var refused time.Time
	for {
		cluster, id, err = e.tryJoin(ctx)
		if err == nil {
			if !refused.IsZero() {
				n.farm.opt.Clock.Held("etcd admits a member only after five seconds of health", refused)
			}
			return cluster, id, nil
		}
		if errors.Is(err, rpctypes.ErrUnhealthy) && refused.IsZero() {
			refused = time.Now()
		}
		if ctx.Err() == nil {
			e.membership.complain(err)
		}
		n.logOf("etcd").add("retrying error: " + err.Error())
		if err := n.pause(ctx, etcdJoinPeriod); err != nil {
			return "", 0, err
		}
	}
}

// tryJoin removes a stale member of this node's name, and adds a learner.
func (e *etcdService) tryJoin(ctx context.Context) (string, uint64, error) {
	n := e.node
	whole := clientv3.WithRequireLeader(ctx)
	ctx, ended := n.try(whole, joinTryTime)
	defer ended()
	c, err := n.etcdCluster(ctx)
	if err != nil {
		return "", 0, err
	}
	defer c.Close()
	list, err := c.MemberList(ctx)
	if err != nil {
		return "", 0, fmt.Errorf("error getting etcd member list: %w", err)
	}
	learner := false
	for _, m := range list.Members {
		// Talos 1.15 takes over a learner of its address that never started. A new one has the same effect.
		unstarted := e.membership.isActive() && m.IsLearner && m.Name == "" &&
			slices.Equal(m.PeerURLs, n.etcdURLs(etcdPeerPort))
		if m.Name == n.hostname() || unstarted {
			if _, err := c.MemberRemove(ctx, m.ID); err != nil {
				return "", 0, fmt.Errorf("error removing self from the member list: %w", err)
			}
		} else if m.IsLearner {
			learner = true
		}
	}
	// Talos asks anyway, and gets this answer. But etcd 3.7 keeps the refused request in its log, and after a restart
	// it calls that member twenty times a second. Dozens of them take all processors of a region.
	if learner {
		return "", 0, fmt.Errorf("error adding member: %w", rpctypes.ErrTooManyLearners)
	}
	// A member that is added without this node's knowledge can never start. The members
	// answer, so they get real time: a busy machine must not cause this.
	ctx, cancel := context.WithTimeout(whole, joinTryTime)
	defer cancel()
	added, err := c.MemberAddAsLearner(ctx, n.etcdURLs(etcdPeerPort))
	if err != nil {
		return "", 0, fmt.Errorf("error adding member: %w", err)
	}
	if list, err = c.MemberList(ctx); err != nil {
		return "", 0, fmt.Errorf("error getting second etcd member list: %w", err)
	}
	var parts []string
	for _, m := range list.Members {
		name := m.Name
		if m.ID == added.Member.ID {
			name = n.hostname()
		}
		for _, u := range m.PeerURLs {
			parts = append(parts, name+"="+u)
		}
	}
	return strings.Join(parts, ","), added.Member.ID, nil
}

// promote makes the learner a voter as soon as the leader allows it.
func (e *etcdService) promote(ctx context.Context, id uint64) {
	n := e.node
	if n.quirks.LearnerFor > 0 && e.stayLearner(ctx) != nil {
		return
	}
	for turn := 0; ; {
		var err error
		if turn, err = e.tryPromote(ctx, id, turn); err == nil {
			_ = os.Remove(e.learnerMarker()) // older versions have none
			e.membership.enter(phaseMember, id)
			n.console.printf("successfully promoted etcd member")
			return
		}
		n.logOf("etcd").add("retrying promotion: " + err.Error())
		if n.delay(ctx, etcdPromotePeriod) != nil {
			return
		}
	}
}

// stayLearner counts from when a client sees the learner: on a busy machine, etcd can take longer
// to start than the fault lasts.
func (e *etcdService) stayLearner(ctx context.Context) error {
	select {
	case <-e.seen:
		return e.node.spend(ctx, e.node.quirks.LearnerFor)
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (e *etcdService) sawLearner() {
	select {
	case e.seen <- struct{}{}:
	default:
	}
}

// tryPromote asks one endpoint after the other, starting with the one that ended the last
// try: an endpoint that is not a member, such as a load balancer, uses up the whole time.
func (e *etcdService) tryPromote(ctx context.Context, id uint64, turn int) (int, error) {
	ctx, ended := e.node.try(ctx, promoteTryTime)
	defer ended()
	last := errors.New("no endpoints")
	endpoints := e.node.controlPlaneEndpoints()
	for range endpoints {
		if ctx.Err() != nil {
			break
		}
		ep := endpoints[turn%len(endpoints)]
		turn++
		c, err := e.node.etcdClient(ctx, []string{ep})
		if err != nil {
			last = err
			continue
		}
		_, last = c.MemberPromote(ctx, id)
		_ = c.Close()
		if last == nil {
			break
		}
	}
	return turn, last
}
