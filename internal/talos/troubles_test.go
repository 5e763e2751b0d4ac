package talos

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"
)

// etcd's database is almost full of deleted data. The printed command makes it smaller.
func TestAFullEtcd(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	s.farm.with("staging-cp-2", func(n *fakeNode) { n.size, n.inUse = 1900<<20, 300<<20 })
	found, err := s.cluster.FullEtcd(t.Context())
	if err != nil || len(found) != 1 || !strings.Contains(found[0].Why, "1900 of 2048 MB") {
		t.Fatalf("%+v, %v", found, err)
	}
	_, command, _ := strings.Cut(found[0].Fix, "-- talosctl -n ")
	address, what, _ := strings.Cut(command, " ")
	if what != "etcd defrag" {
		t.Fatalf("it advises %q", found[0].Fix)
	}
	if _, err := s.farm.nodes[address].EtcdDefragment(t.Context(), &emptypb.Empty{}); err != nil {
		t.Fatal(err)
	}
	if found, err = s.cluster.FullEtcd(t.Context()); err != nil || len(found) > 0 {
		t.Errorf("afterwards: %+v, %v", found, err)
	}
	s.farm.with("staging-cp-2", func(n *fakeNode) { n.size, n.inUse = 1900<<20, 1800<<20 })
	if found, _ = s.cluster.FullEtcd(t.Context()); len(found) != 1 || !strings.Contains(found[0].Fix, "kubernetes.etcd.quota") {
		t.Errorf("full of live data: %+v", found)
	}
	s.estate.Kubernetes.Etcd.Quota = 4 << 30
	if found, _ = s.rerun().cluster.FullEtcd(t.Context()); len(found) > 0 {
		t.Errorf("with a larger quota: %+v", found)
	}
}
