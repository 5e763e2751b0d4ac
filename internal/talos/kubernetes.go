package talos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// applyNodes waits until all nodes of the estate are Ready, for Kubernetes and by their own word:
// the second and third API server start well after their nodes are Ready.
func (c *Cluster) applyNodes(ctx context.Context, a plan.Action) (plan.Observed, error) {
	want := a.Step.Spec.(blueprint.KubernetesNodes).Ready
	var last []kube.Node
	var lastErr error
	watch := vigil{c: c}
	up := make(map[string]bool) // nodes that said so themselves; they are not asked again
	err := c.Reach.Until(ctx, c.Reach.Limits.Ready, func(ctx context.Context) (bool, error) {
		nodes, err := c.registrar.register(ctx, want...)
		if ctx.Err() != nil {
			return false, nil // cut short: it says nothing of the API
		}
		if lastErr = err; err != nil {
			c.noteStep(a.Step.ID, "Kubernetes API: "+err.Error())
			return false, watch.hopeless(ctx, want)
		}
		nodes = slices.DeleteFunc(nodes, func(k kube.Node) bool { return !slices.Contains(want, k.Name) })
		if lastErr = c.Drainer.UncordonLeft(ctx, nodes); lastErr != nil {
			c.noteStep(a.Step.ID, lastErr.Error())
			return false, nil
		}
		if lastErr = c.relabel(ctx, nodes); lastErr != nil {
			c.noteStep(a.Step.ID, lastErr.Error())
			return false, final(lastErr)
		}
		if lastErr = c.forgetOldServers(ctx, nodes); lastErr != nil {
			c.noteStep(a.Step.ID, lastErr.Error())
			return false, nil
		}
		nodes = c.withStages(ctx, nodes, up)
		if ctx.Err() != nil {
			return false, nil
		}
		last = nodes
		waiting := notReady(want, last)
		if len(waiting) == 0 {
			return true, nil
		}
		c.noteStep(a.Step.ID, reasons(waiting))
		c.rejoin(ctx, waiting, nodes)
		return false, watch.hopeless(ctx, slices.Sorted(maps.Keys(waiting)))
	}, func(after time.Duration) error { return c.nodesFailure(want, last, lastErr, after) })
	if err == nil {
		err = LocalVolumes{c}.labelLocalVolumes(ctx, want)
	} else if ctx.Err() == nil { // after a restore, the pods of the other nodes wait for their labels
		unready := notReady(want, last)
		ready := slices.DeleteFunc(slices.Clone(want), func(name string) bool { return unready[name] != "" })
		_ = LocalVolumes{c}.labelLocalVolumes(ctx, ready) // the next plan shows what is missing
	}
	if err == nil {
		err = c.balancer.putBack(ctx, want)
	}
	if err != nil {
		return plan.Observed{}, err
	}
	dnsSpread{c}.catchUp(ctx)
	return plan.Observed{Step: a.Step.ID, Status: "ready", Settled: true,
		Spec: blueprint.KubernetesNodes{Ready: c.readyNames(last), Rejoining: c.registrar.unfinished(last)}}, nil
}

// withStages corrects Ready for nodes that are still starting, and adds the others to up.
func (c *Cluster) withStages(ctx context.Context, nodes []kube.Node, up map[string]bool) []kube.Node {
	out := slices.Clone(nodes)
	var ask []int
	for i, k := range out {
		if _, ours := c.Reach.Node(k.Name); ours && k.Ready && !up[k.Name] {
			ask = append(ask, i)
		}
	}
	reach.Each(len(ask), reach.AtOnce, func(i int) {
		n, _ := c.Reach.Node(out[ask[i]].Name)
		unlessReady(&out[ask[i]], c.stageOf(ctx, n))
	})
	for _, i := range ask {
		up[out[i].Name] = out[i].Ready
	}
	return out
}

// stageOf asks a node for its stage. Talos calls a control plane node ready before its API server
// has started, so it checks the pods too.
func (c *Cluster) stageOf(ctx context.Context, n estate.Node) sight {
	s := sight{node: n}
	var session *reach.Session
	if s.contact, session, s.err = c.Reach.Visit(ctx, n); session != nil {
		defer session.Close()
		if s.stage, s.err = health.ReadStage(ctx, session); s.err == nil && s.stage.Ready &&
			n.Role == estate.RoleControlPlane {
			_, a := health.PodStates(ctx, session, n)
			s.stage = s.stage.Unless(a)
		}
		if s.err == nil && !s.stage.Ready {
			s.stage.Holdup = health.Delays(ctx, session)
		}
	}
	return s
}

// unlessReady corrects Ready if the node itself is not ready.
func unlessReady(n *kube.Node, s sight) {
	switch {
	case s.contact.State != reach.Ours:
		n.Ready = false
		n.Why = s.contact.Describe()
	case s.err != nil:
		n.Ready, n.Why = false, s.err.Error()
	case !s.stage.Ready:
		n.Ready, n.Why = false, s.stage.String()
	}
}

func (c *Cluster) nodesFailure(want []string, last []kube.Node, err error, after time.Duration) error {
	if errors.Is(err, errNotRegistered) {
		return outcome.Fail(fmt.Sprintf("a node has not joined again within %s", after), "",
			advice.Sayf("correct what the message names, then run `%s` again", advice.Up())).Because(err)
	}
	if err != nil {
		look := c.Reach.Talosctl(c.Reach.ControlPlaneNodes()[0].Name, "get", "staticpodstatus")
		return outcome.Fail(fmt.Sprintf("the Kubernetes API did not answer within %s", after), "",
			advice.Sayf("look at an API server with `%s`, then run `%s` again", look, advice.Up())).Because(err)
	}
	waiting := notReady(want, last)
	return outcome.Fail(fmt.Sprintf("%d of %d nodes are not Ready after %s", len(waiting), len(want), after), reasons(waiting),
		advice.Sayf("look at them with `%s`, then run `%s` again", advice.Kubectl("describe", "node"), advice.Up()))
}

func reasons(waiting map[string]string) string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(waiting)) {
		out = append(out, name+": "+waiting[name])
	}
	return strings.Join(out, "; ")
}

// notReady says why each wanted node is not Ready.
func notReady(want []string, nodes []kube.Node) map[string]string {
	out := map[string]string{}
	for _, name := range want {
		out[name] = "it has not joined"
	}
	for _, n := range nodes {
		if _, wanted := out[n.Name]; wanted {
			out[n.Name] = n.Why
		}
	}
	maps.DeleteFunc(out, func(_, why string) bool { return why == "" })
	return out
}

// readyNames are the estate's nodes that are Ready, sorted.
func (c *Cluster) readyNames(nodes []kube.Node) []string {
	var out []string
	for _, n := range nodes {
		if _, ours := c.Reach.Node(n.Name); ours && n.Ready {
			out = append(out, n.Name)
		}
	}
	slices.Sort(out)
	return out
}
