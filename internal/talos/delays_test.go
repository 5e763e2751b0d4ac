package talos

import (
	"strings"
	"testing"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"
)

// The stage of a node only says that services do not run. The waits for a node show why.
func TestWaitsShowWhatTalosSays(t *testing.T) {
	s := newScene(t).must("machine/staging-cp-1")
	n, _ := s.cluster.Reach.Node("staging-cp-1")
	v := block.NewVolumeStatus(block.NamespaceName, "EPHEMERAL")
	v.TypedSpec().Phase, v.TypedSpec().ErrorMessage = block.VolumePhaseFailed, "no disks matched for volume"
	s.farm.with(n.Name, func(n *fakeNode) { n.disks = func() []resource.Resource { return []resource.Resource{v} } })
	ctx := t.Context()
	for _, text := range []string{
		s.cluster.health().Ails(ctx, n).String(), s.cluster.stageOf(ctx, n).stage.String(), s.cluster.rebooted(n, s.cluster.bootOf(ctx, n))(ctx),
	} {
		wantWords(t, text, "volume EPHEMERAL: no disks matched for volume", "etcd: Running pre state")
	}
}

func wantWords(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, w := range words {
		if !strings.Contains(text, w) {
			t.Errorf("%q lacks %q", text, w)
		}
	}
}
