package talos

import (
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// A node that an interrupted restore has reset joins the others again, while the next run saves their data.
func TestASnapshotWaitsForANodeThatJoins(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	s.cluster.Reach.Limits.Patience = time.Hour
	var lists atomic.Int32
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		n.sees = 2
		n.before = func(n *fakeNode, method string) error {
			if strings.HasSuffix(method, "EtcdMemberList") && lists.Add(1) == 3 {
				n.sees = 0
			}
			return nil
		}
	})
	if from, err := s.cluster.Etcd().Snapshot(t.Context(), io.Discard); from.Node == "" || lists.Load() < 3 {
		t.Errorf("asked %q for its data after %d looks: %v", from.Node, lists.Load(), err)
	}
}
