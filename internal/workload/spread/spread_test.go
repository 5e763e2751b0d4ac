package spread

import (
	"slices"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

func node(ready core.ConditionStatus, taints ...string) core.Node {
	var n core.Node
	n.Status.Conditions = []core.NodeCondition{{Type: core.NodeReady, Status: ready}}
	for _, key := range taints {
		n.Spec.Taints = append(n.Spec.Taints, core.Taint{Key: key, Effect: core.TaintEffectNoSchedule})
		n.Spec.Unschedulable = n.Spec.Unschedulable || key == core.TaintNodeUnschedulable
	}
	return n
}

func podsOn(nodes ...string) (pods []core.Pod) {
	for _, name := range nodes {
		pods = append(pods, core.Pod{Spec: core.PodSpec{NodeName: name}})
	}
	return pods
}

// halfAvailable is a Deployment with the rule, of whose two pods one is available.
func halfAvailable(namespace string) apps.Deployment {
	d := apps.Deployment{Status: apps.DeploymentStatus{Replicas: 2, UpdatedReplicas: 2, AvailableReplicas: 1}}
	d.Namespace = namespace
	d.Spec.Replicas = new(int32(2))
	d.Spec.Template.Spec.TopologySpreadConstraints = []core.TopologySpreadConstraint{Rule(Proxy.Labels)}
	return d
}

func TestOnePodIsEnoughOnlyWhileOneNodeIsLeft(t *testing.T) {
	const own, users = estate.EdgeNamespace, "web"
	working := node(core.ConditionTrue)
	dead := node(core.ConditionUnknown, core.TaintNodeUnreachable)
	cordoned := node(core.ConditionTrue, core.TaintNodeUnschedulable)
	booted := node(core.ConditionTrue, "node.cilium.io/agent-not-ready")
	full := node(core.ConditionTrue, core.TaintNodeDiskPressure)
	dedicated := node(core.ConditionTrue, "dedicated")

	for name, c := range map[string]struct {
		namespace string
		second    core.Node
		pods      []core.Pod
		enough    bool
	}{
		"the second node is dead":                  {own, dead, podsOn("a", ""), true},
		"it is cordoned":                           {own, cordoned, podsOn("a", ""), true},
		"its disk is full":                         {own, full, podsOn("a", ""), true},
		"it has not joined yet":                    {own, dedicated, podsOn("a", ""), true},
		"it works, so the pod lacks something":     {own, working, podsOn("a", ""), false},
		"it has just booted":                       {own, booted, podsOn("a", ""), false},
		"the second pod has a node, and is broken": {own, cordoned, podsOn("a", "b"), false},
		"a user's pod waits for a cordoned node":   {users, cordoned, podsOn("a", ""), true},
		"a user's pod would wait for ever":         {users, dedicated, podsOn("a", ""), false},
	} {
		if got := othersWaitForANode(halfAvailable(c.namespace), c.pods, []core.Node{working, c.second}); got != c.enough {
			t.Errorf("%s: one pod is enough: %t", name, got)
		}
	}
}

func TestARolloutHasToBeOverForOnePodToCount(t *testing.T) {
	if !runsOnePod(halfAvailable("web")) {
		t.Fatal("one available pod of the latest revision does not count")
	}

	for name, change := range map[string]func(*apps.Deployment){
		"the change is not observed": func(d *apps.Deployment) { d.Generation++ },
		"an old pod runs":            func(d *apps.Deployment) { d.Status.Replicas++ },
		"no pod is available":        func(d *apps.Deployment) { d.Status.AvailableReplicas = 0 },
		"it has no rule":             func(d *apps.Deployment) { d.Spec.Template.Spec.TopologySpreadConstraints[0].MinDomains = nil },
	} {
		d := halfAvailable("web")
		change(&d)
		if runsOnePod(d) {
			t.Errorf("it counts although %s", name)
		}
	}
}

func TestPodsOfOneRevisionOnOneNodeAreStacked(t *testing.T) {
	rolling := podsOn("a", "a")
	rolling[1].Labels = map[string]string{apps.DefaultDeploymentUniqueLabelKey: "new"}

	if !stacked(podsOn("a", "a")) {
		t.Error("two pods on one node are not stacked")
	}
	for i, pods := range [][]core.Pod{nil, podsOn("a"), podsOn("a", "b"), podsOn("a", ""), podsOn("", ""), rolling} {
		if stacked(pods) {
			t.Errorf("the pods of case %d are stacked", i)
		}
	}
}

func TestTheRuleOfDNSFollowsTheNodesAndYieldsToTheUser(t *testing.T) {
	constrainedBy := func(managers ...string) (d apps.Deployment) {
		d.Spec.Template.Spec.NodeSelector = map[string]string{core.LabelOSStable: "linux"}
		for _, name := range managers {
			fields := metav1.NewFieldsV1(`{"f:spec":{"f:template":{"f:spec":{"f:topologySpreadConstraints":{}}}}}`)
			d.ManagedFields = append(d.ManagedFields, metav1.ManagedFieldsEntry{Manager: name, FieldsV1: fields})
		}
		return d
	}
	pinned := constrainedBy(dnsManager)
	pinned.Spec.Template.Spec.NodeSelector["role"] = "dns"
	requiring := func(label string) apps.Deployment {
		d := constrainedBy(dnsManager)
		terms := []core.NodeSelectorTerm{{MatchExpressions: []core.NodeSelectorRequirement{{Key: label}}}}
		d.Spec.Template.Spec.Affinity = &core.Affinity{NodeAffinity: &core.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: &core.NodeSelector{NodeSelectorTerms: terms},
		}}
		return d
	}

	for name, c := range map[string]struct {
		have     apps.Deployment
		twoNodes bool
		want     DNSChange
	}{
		"as Talos creates it":        {constrainedBy(), true, DNSAdd},
		"with the rule":              {constrainedBy(dnsManager), true, DNSKeep},
		"on one node":                {constrainedBy(), false, DNSKeep},
		"shrunk to one node":         {constrainedBy(dnsManager), false, DNSRemove},
		"with the user's constraint": {constrainedBy("kubectl"), true, DNSKeep},
		"with both":                  {constrainedBy(dnsManager, "kubectl"), true, DNSRemove},
		"with Talos 1.14's affinity": {requiring(core.LabelArchStable), true, DNSKeep},
		"with the user's affinity":   {requiring("role"), true, DNSRemove},
		"on nodes of the user's":     {pinned, true, DNSRemove},
	} {
		if got := dnsChange(c.have, c.twoNodes); got != c.want {
			t.Errorf("%s: change %d, want %d", name, got, c.want)
		}
	}
}

func TestOnlyComponentsWithTwoNodesAreSpread(t *testing.T) {
	e, err := estate.Load("../../../examples/private")
	if err != nil {
		t.Fatal(err)
	}
	names := func() (all []string) {
		for _, c := range Components(e) {
			all = append(all, c.Name)
		}
		return all
	}

	if got := names(); !slices.Equal(got, []string{DNS.Name, Proxy.Name, Storage.Name, CloudController.Name}) {
		t.Errorf("the example spreads %v", got)
	}

	e.ControlPlane.Count, e.Pools[0].Count = 1, 1
	if got := names(); !slices.Equal(got, []string{DNS.Name}) {
		t.Errorf("one control plane node and one worker spread %v", got)
	}

	e.Pools[0].Count = 0
	if got := names(); len(got) > 0 {
		t.Errorf("one node next to the tenants' spreads %v", got)
	}
}
