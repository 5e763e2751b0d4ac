package workload

import (
	"fmt"
	"testing"

	core "k8s.io/api/core/v1"
)

func TestABrokenAgentHoldsTheNextNode(t *testing.T) {
	agent := func(name, node string) core.Pod {
		p := readyPod(name, "DaemonSet", node)
		p.Namespace = "kube-system"
		return p
	}
	const lack = "DaemonSet kube-system/cilium has no ready pod on web-1"

	for name, c := range map[string]struct {
		before, after func(*fakeKube)
		holds         []string // nil if the next node may go
	}{
		"it crashes":        {holds: []string{lack, "CrashLoopBackOff"}},
		"it has no pod yet": {after: func(k *fakeKube) { k.pods = k.pods[1:] }, holds: []string{lack}},

		"only that of another node crashes": {after: func(k *fakeKube) { k.pods = []core.Pod{agent("cilium-c", "web-1"), crashing(k.pods[1])} }},
		"it crashed before":                 {before: func(k *fakeKube) { k.pods[0].Status.Conditions = nil }},
		"it is another DaemonSet":           {before: func(k *fakeKube) { k.pods[0] = agent("logs-a", "web-1") }},
		"its node is down":                  {after: func(k *fakeKube) { k.nodes[0].Status.Conditions = nil }},
		"its node is deleted":               {after: func(k *fakeKube) { k.nodes = k.nodes[1:] }},
		"it is deleted":                     {after: func(k *fakeKube) { k.answers["/apis/apps/v1/namespaces/kube-system/daemonsets/cilium"] = notThere }},
	} {
		t.Run(name, func(t *testing.T) {
			k := newKube(t, agent("cilium-a", "web-1"), agent("cilium-b", "web-2"))
			if c.before != nil {
				c.before(k)
			}

			k.killedAfterDrain()
			k.pods[0].Status = crashing(k.pods[0]).Status
			if c.after != nil {
				c.after(k)
			}

			err := k.turn()
			if (err != nil) != (c.holds != nil) || len(k.evicted) > 0 {
				t.Fatalf("got %v, and evicted %v", err, k.evicted)
			}
			wantWords(t, fmt.Sprint(err), c.holds...)
		})
	}
}
