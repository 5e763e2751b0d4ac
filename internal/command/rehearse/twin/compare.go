package twin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/ui"
)

// What is played on a twin.
const (
	AfterChange = "change"
	AfterFault  = "fault"
)

// Comparison is a twin around a change or a fault.
type Comparison struct {
	Event         string // AfterChange or AfterFault
	Before, After *State
	Gaps          *Gaps
}

// Findings lists the workloads that were affected.
func (c Comparison) Findings() (all []ui.Workload) {
	both := &State{workloads: map[key]*status{}}
	maps.Copy(both.workloads, c.Before.workloads)
	maps.Copy(both.workloads, c.After.workloads)

	for _, k := range both.keys() {
		after := cmp.Or(c.After.workloads[k], &status{})
		before, judged := c.baseline(k, after)
		if !judged {
			continue
		}
		for _, f := range c.judge(k, before, after) {
			f.Kind = k.kind
			f.Namespace, f.Name = k.namespace, k.name
			f.After = c.Event
			f.ReadyBefore, f.ReadyAfter = before.ready, after.ready
			all = append(all, f)
		}
	}
	return all
}

// baseline returns what a workload is compared with. A new one counts as scaled to zero before. One that was already
// down is not judged.
func (c Comparison) baseline(k key, after *status) (_ *status, judged bool) {
	before := cmp.Or(c.Before.workloads[k], &status{})
	switch {
	case before.ready > 0 || before.idle(k):
		return before, true
	case before.wanted > 0:
		return nil, false
	}
	return &status{controller: after.controller}, after.wanted > 0 || after.idle(k)
}

// newObstacles says why the next pod of a workload would have started before, and does not now.
func (c Comparison) newObstacles(k key, before, after *status) string {
	all := []string{after.restart.since(before.restart), after.lostSupplies(k, c.Before)}
	return strings.Join(slices.DeleteFunc(all, func(text string) bool { return text == "" }), "; ")
}

func (c Comparison) judge(k key, before, after *status) (found []ui.Workload) {
	switch {
	case after.lacksPods(before):
		f := ui.Workload{Effect: "not-ready", Fails: true, Why: after.cause,
			What: fmt.Sprintf("has %d of %d pods ready after the %s", after.ready, after.wanted, c.Event)}
		if c.Event == AfterFault && after.ready > 0 && before.restart == (obstacles{}) && awaitsLostNodes(after.cause) {
			f.Effect = "degraded"
			f.Fails = false
		}
		return []ui.Workload{f}
	case after.ready == 0 && (!before.idle(k) || after.controller == nil):
		return []ui.Workload{c.removal(k, before, after)}
	case k.kind == kindDaemonSet && !before.fromFile() && c.nodesLeft(before, after) != "":
		return []ui.Workload{{Effect: "not-ready", Fails: true, What: "no longer runs on " + c.nodesLeft(before, after),
			Why: "the labels or taints there no longer fit its pods"}}
	case c.newObstacles(k, before, after) != "":
		found = append(found, ui.Workload{Effect: "cannot-restart", Fails: true, Why: c.newObstacles(k, before, after),
			What: "cannot start a new pod after the " + c.Event})
	case after.restart != obstacles{} && c.Event == AfterChange:
		found = append(found, ui.Workload{Effect: "cannot-restart", Why: after.restart.since(obstacles{}),
			What: "cannot start a new pod, with or without the change"})
	}
	if cause := cmp.Or(c.Gaps.cause(k), c.reboot(before, after)); cause != "" {
		found = append(found, ui.Workload{Effect: "interrupted", Why: cause,
			What: "had no ready pod for a while during the " + c.Event})
	}
	return found
}

// awaitsLostNodes says that a workload lacks pods by its own design, as with one replica in each zone, and not for lack
// of room or because of admission.
func awaitsLostNodes(cause string) bool {
	has := func(words string) bool { return strings.Contains(cause, words) }
	return has(staysOn) || (has("nodes are available") && !has("Insufficient ") && !has("Too many pods"))
}

// nodesLeft names the nodes that are still Ready, and have lost the pod of a DaemonSet.
func (c Comparison) nodesLeft(before, after *status) string {
	var names []string
	for _, p := range before.pods {
		there := func(other core.Pod) bool { return other.Spec.NodeName == p.Spec.NodeName }
		if c.After.nodes[p.Spec.NodeName].Ready && !slices.ContainsFunc(after.pods, there) {
			names = append(names, p.Spec.NodeName)
		}
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// removal is about a workload that no longer wants a pod. That is no harm if the file has asked for it.
func (c Comparison) removal(k key, before, after *status) ui.Workload {
	f := ui.Workload{Effect: "not-ready", Fails: true, What: "has no ready pod after the " + c.Event}
	switch {
	case k.kind == kindPod:
		f.Why = "it had to leave " + before.pods[0].Spec.NodeName + ", and no controller creates it again"
	case k.kind == kindDaemonSet && after.controller != nil:
		f.Why = "no Ready node matches its node selector, its node affinity and its tolerations"
	case before.fromFile():
		return ui.Workload{Effect: "removed", What: "no longer runs", Why: "the file no longer asks for its pods"}
	case after.controller != nil:
		f.Why = "it was scaled to zero"
	default:
		f.Why = "it was deleted, although it did not come from the file"
	}
	return f
}

// reboot finds the gap of a workload whose pods all stayed on one node while that rebooted. Kubernetes does not notice
// a short reboot.
func (c Comparison) reboot(before, after *status) string {
	if len(after.pods) == 0 {
		return ""
	}
	node := after.pods[0].Spec.NodeName
	moved := func(p core.Pod) bool {
		return p.Spec.NodeName != node || !slices.ContainsFunc(before.pods, func(b core.Pod) bool { return b.UID == p.UID })
	}
	bootID := func(s *State) string { return s.nodes[node].Object.Status.NodeInfo.BootID }
	if slices.ContainsFunc(after.pods, moved) || bootID(c.Before) == bootID(c.After) {
		return ""
	}
	return "its pods stayed on " + node + " while that node rebooted"
}
