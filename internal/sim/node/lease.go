package node

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// leaderLease is how long a new controller manager or scheduler waits for the lease of its predecessor.
const leaderLease = 15 * time.Second

// releaseOwnLease spares a program that wait in a fast region, because it passes in real time. A shorter lease would
// do that too, but programs lose it on a busy machine. Only a single control plane node can tell that the holder has
// ended. After any error, the lease expires as usual.
func (n *node) releaseOwnLease(ctx context.Context, name string) {
	if n.farm.opt.Clock.Scale(leaderLease) >= leaderLease {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, shortestTry)
	defer cancel()
	admin, err := n.apiserver.admin()
	if err != nil {
		return
	}
	leases := admin.Leases(metav1.NamespaceSystem)
	lease, err := leases.Get(ctx, name)
	if err != nil || !n.isOnlyMember(ctx) {
		return
	}
	lease.Spec.HolderIdentity = nil
	_, _ = leases.Update(ctx, lease)
}

func (n *node) isOnlyMember(ctx context.Context) bool {
	etcd, err := n.etcdLocal(ctx)
	if err != nil {
		return false
	}
	defer func() { _ = etcd.Close() }()
	list, err := etcd.MemberList(ctx)
	return err == nil && len(list.Members) == 1
}
