package status

import (
	"strings"
	"testing"

	"bastide/internal/estate"
)

func TestStatusSaysWhenNoNodeCanRunKata(t *testing.T) {
	kvm := map[string]string{estate.KVMLabel: "yes"}
	for name, c := range map[string]struct {
		file, node   map[string]string
		acknowledged []string
		want         string
	}{
		"no label":        {want: `add bastide/kvm: "yes"`},
		"in the file":     {file: kvm, want: "`bastide up ENV`"},
		"on a node":       {node: kvm},
		"in both":         {file: kvm, node: kvm},
		"accepted":        {acknowledged: []string{"pools.labels=kata"}},
		"accepted before": {file: kvm, acknowledged: []string{"pools.labels=kata"}, want: "`bastide up ENV`"},
	} {
		w := newWorld(t, func(e *estate.Estate) { e.Pools[0].Labels, e.Acknowledged = c.file, c.acknowledged })
		w.Kubernetes[0].Object.Labels = kvm // the control plane has no Kata
		w.Kubernetes[4].Object.Labels = c.node
		got := strings.Join(w.wantCauses().Pending, "\n")
		if strings.Contains(got, "Kata") != (c.want != "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}

		w.loseAPI()
		if got := strings.Join(w.judge().Pending, "\n"); strings.Contains(got, "Kata") {
			t.Errorf("%s, with unknown nodes: %q", name, got)
		}
	}
}
