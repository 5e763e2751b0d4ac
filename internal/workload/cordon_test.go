package workload

import (
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// Nobody has to undo the cordon of a node that was shut down, because its next boot does.
func TestTheCordonOfAShutdownNeedsNoAction(t *testing.T) {
	cordoned := func(name string, annotations map[string]string) kube.Node {
		return kube.NodeOf(core.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: annotations},
			Spec: core.NodeSpec{Unschedulable: true}})
	}
	dr := &Drainer{Nodes: []estate.Node{{Name: "stopped"}, {Name: "by-hand"}}}

	got := dr.CordonedByOthers([]kube.Node{
		cordoned("stopped", map[string]string{"talos.dev/cordoned": "true"}), cordoned("by-hand", nil),
	})
	if len(got) != 1 || !strings.HasPrefix(got[0], "by-hand ") {
		t.Errorf("got %q, want only the node by-hand", got)
	}
}
