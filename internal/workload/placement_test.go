package workload

import (
	"reflect"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"bastide/internal/kube"
	"bastide/internal/plan"
)

func TestThePlanNamesPodsWithNowhereToGo(t *testing.T) {
	const tainted = "spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}"
	const needsDisk = "spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: " +
		"{nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: Exists}]}]}}}}"
	for name, c := range map[string]struct {
		pod, other string
		stops      bool
	}{
		"another worker":         {"", "", false},
		"only the control plane": {"", tainted, true},
		"a tolerated taint":      {"spec: {tolerations: [{operator: Exists}]}", tainted, false},
		"another toleration":     {"spec: {tolerations: [{key: gpu, operator: Exists}]}", tainted, true},
		"a preference":           {"", "spec: {taints: [{key: a, effect: PreferNoSchedule}]}", false},
		"a cordoned worker":      {"", "spec: {unschedulable: true}", true},
		"a dead worker":          {"", "status: {conditions: [{type: Ready, status: Unknown}]}", true},
		"another pool":           {"spec: {nodeSelector: {pool: a}}", "metadata: {labels: {pool: b}}", true},
		"an unmet affinity":      {needsDisk, "", true},
		"a met affinity":         {needsDisk, "metadata: {labels: {disk: fast}}", false},
		"a DaemonSet":            {"metadata: {ownerReferences: [{kind: DaemonSet, controller: true}]}", tainted, false},
		"a system pod":           {"metadata: {namespace: kube-system}", tainted, false},
	} {
		nodes := newKube(t).nodes
		p := readyPod("front-1", "ReplicaSet", "web-1")
		if err := yaml.Unmarshal([]byte(c.pod), &p); err != nil {
			t.Fatal(err)
		}
		if err := yaml.Unmarshal([]byte(c.other), &nodes[1]); err != nil {
			t.Fatal(err)
		}
		has := Contents{Impact: Drained, Evicts: true, Node: kube.NodeOf(nodes[0]), pods: []pod{{p}, {p}}, others: []kube.Node{kube.NodeOf(nodes[1])}}
		got := strings.Join(has.Losses().Detail.Texts(), "\n")
		if (got != "") != c.stops || (c.stops && !strings.HasSuffix(got, "the pods of shop/front")) {
			t.Errorf("%s: %q", name, got)
		}

		var summary plan.Stake
		if c.stops {
			summary = plan.Outage("pods of", []string{"shop/front"})
		}
		if got := has.Losses(); !reflect.DeepEqual(got.Losses, summary.Losses) || got.Stranded != nil { // Stranded is part of the plan's ID
			t.Errorf("%s: the summary has %v and %v", name, got.Losses, got.Stranded)
		}
	}
}
