package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/words"
	"bastide/internal/scaleway"
	"bastide/internal/ui"
	"bastide/internal/workload"
)

// spreadRule keeps pods on two nodes. Without nodeTaintsPolicy it would count the control plane as empty nodes, and
// without matchLabelKeys the old pods of a rollout.
const spreadRule = "topologySpreadConstraints: [{topologyKey: kubernetes.io/hostname, maxSkew: 1, minDomains: 2,\n" +
	"  whenUnsatisfiable: DoNotSchedule, nodeTaintsPolicy: Honor, matchLabelKeys: [pod-template-hash],\n" +
	"  labelSelector: {matchLabels: {%s}}}]"

// nodeLoss says what the loss of one node would cost. A team may accept that, so these checks only warn.
func nodeLoss(ctx context.Context, connect func() (*kube.Client, error), e *estate.Estate) (all []ui.Examined) {
	api, err := connect()
	if err != nil {
		return nodeLossNotRun(e, err.Error())
	}
	defer api.Close()

	layout, err := workload.ReadLayout(ctx, api)
	if err != nil {
		return nodeLossNotRun(e, err.Error())
	}

	if e.Edge.Serves() {
		found, err := singleNodeHosts(ctx, api, e, layout)
		all = append(all, examined(checkOf(problem.SingleNodeHosts.String(), found, err)))
	}
	return append(all, examined(checkOf(problem.NoSpareRoom.String(), noSpareRoom(layout.Shortages()), nil)))
}

// nodeLossNotRun lists the checks of nodeLoss that apply to an estate as not known.
func nodeLossNotRun(e *estate.Estate, why string) (all []ui.Examined) {
	if e.Edge.Serves() {
		all = append(all, examined(scaleway.Check{Name: problem.SingleNodeHosts.String(), Unread: why}))
	}
	return append(all, examined(scaleway.Check{Name: problem.NoSpareRoom.String(), Unread: why}))
}

// singleNodeHosts finds the Services of hosts whose ready pods share a node.
func singleNodeHosts(
	ctx context.Context, api *kube.Client, e *estate.Estate, layout *workload.Layout,
) (found []problem.Problem, _ error) {
	all, err := edge.ReadServing(ctx, api, e)
	if err != nil {
		return nil, err
	}

	for _, s := range all {
		if stack, stacked := layout.Stacked(s.Pods); stacked {
			found = append(found, singleNodeHost(s, stack))
		}
	}
	return found, nil
}

func singleNodeHost(s edge.Serving, stack workload.Stack) problem.Problem {
	pods := fmt.Sprintf("all %d ready pods of the Service %s are", stack.Pods, s.Service)
	if stack.Pods == 1 {
		pods = fmt.Sprintf("the only ready pod of the Service %s is", s.Service)
	}

	fix := "give the " + stack.Workload + " at least 2 replicas"
	if stack.Workload == "" {
		fix = "run the pods as a Deployment with at least 2 replicas"
	}
	if stack.HasVolume {
		fix = "a block volume serves one node, so keep the data in a database or a bucket, or replicate it between " +
			"the pods; then " + fix
	}
	if !strings.HasPrefix(stack.Workload, "StatefulSet") { // or a rollout would wait for a dead node
		fix += " and strategy.rollingUpdate.maxUnavailable: 1"
	}
	fix += ", and add this to the spec of its pod template:\n" + fmt.Sprintf(spreadRule, labelsOf(s))

	return problem.Problem{Cause: problem.SingleNodeHosts, Subject: s.Host, What: "host " + s.Host,
		Why:    pods + " on " + stack.Node + ", so its requests fail for minutes if that node is lost",
		Advice: advice.Say(fix)}
}

// labelsOf writes the labels of a Service's pods as the entries of a YAML map.
func labelsOf(s edge.Serving) string {
	var entries []string
	for _, key := range slices.Sorted(maps.Keys(s.Selector)) {
		entries = append(entries, fmt.Sprintf("%s: %q", key, s.Selector[key]))
	}
	return cmp.Or(strings.Join(entries, ", "), "LABEL: VALUE")
}

// noSpareRoom describes the worst of the shortages, and names the nodes of the others.
func noSpareRoom(all []workload.Shortage) []problem.Problem {
	if len(all) == 0 {
		return nil
	}
	worst := all[0]

	memory := (worst.Load.Memory + estate.MiB - 1) / estate.MiB * estate.MiB
	why := fmt.Sprintf("if it is lost, the other nodes have no room for %s with requests of %s CPU and %s of memory: %s",
		words.Count(len(worst.Pods), "pod"), worst.Load.CPU, memory, firstFew(worst.Pods))
	var others []string
	for _, s := range all[1:] {
		others = append(others, s.Node)
	}
	if len(others) > 0 {
		why += "; room is also short after the loss of " + firstFew(others)
	}

	fix := advice.Sayf("add a node that these pods can use to the file and run `%s`, or lower their requests", advice.Up())
	if len(worst.Closed) > 0 {
		why += "; cordoned or unhealthy, and so not counted: " + firstFew(worst.Closed)
		fix = advice.Sayf("uncordon or repair those nodes first; `%s` shows their state",
			advice.Bastide("status", advice.Env))
	}
	return []problem.Problem{{Cause: problem.NoSpareRoom, Subject: worst.Node, What: "node " + worst.Node, Why: why,
		Advice: fix}}
}

// firstFew joins the first names, and counts the rest.
func firstFew(names []string) string { return words.FirstFew(names, 5) }
