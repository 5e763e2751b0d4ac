package talos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// release brings all programs of Kubernetes to one version, in the order of Talos's own upgrades: no
// program is ever newer than an API server. What the nodes run says how far an upgrade is.
type release struct {
	c       *Cluster
	version string        // such as v1.36.3
	done    *atomic.Int32 // programs that have it
}

func (c *Cluster) applyRelease(ctx context.Context, a plan.Action) (plan.Observed, error) {
	r := release{c: c, version: "v" + a.Step.Spec.(blueprint.KubernetesRelease).Version, done: new(atomic.Int32)}
	programs := 3 * len(c.Reach.ControlPlaneNodes())
	for _, n := range c.nodes {
		if !n.Frozen || n.Role == estate.RoleControlPlane {
			programs++ // its kubelet
		}
	}
	note := c.Reach.Note
	defer func() { c.Reach.Note = note }()
	c.Reach.Note = func(node, text string) {
		c.noteStep(a.Step.ID, fmt.Sprintf("%d/%d programs, %s: %s", r.done.Load(), programs, node, text))
	}
	defer c.Reach.BeginUpgradeStep()()
	return plan.Observed{Step: a.Step.ID, Status: "running", Settled: true, Spec: a.Step.Spec}, r.run(ctx)
}

func (r release) run(ctx context.Context) error {
	if err := r.pull(ctx); err != nil {
		return err
	}
	control := r.c.Reach.ControlPlaneNodes()
	for _, program := range []string{config.APIServer, config.ControllerManager, config.Scheduler} {
		for _, n := range control {
			if err := r.bring(ctx, n, program); err != nil {
				return err
			}
		}
	}
	if err := r.c.renew(ctx, nil); err != nil {
		return err
	}
	workers := slices.DeleteFunc(slices.Clone(r.c.nodes), func(n estate.Node) bool { return n.Role == estate.RoleControlPlane || n.Frozen })
	slices.SortStableFunc(workers, func(a, b estate.Node) int { return canaryRank(a) - canaryRank(b) })
	first := min(1, len(workers)) // a mistake costs one worker
	for _, n := range slices.Concat(control, workers[:first]) {
		if err := r.bring(ctx, n, config.Kubelet); err != nil {
			return err
		}
	}
	canaries := max(first, slices.IndexFunc(workers, func(n estate.Node) bool { return !n.Canary }))
	if err := r.kubelets(ctx, workers[first:canaries]); err != nil {
		return err
	}
	return r.kubelets(ctx, workers[canaries:])
}

func canaryRank(n estate.Node) int {
	if n.Canary {
		return 0
	}
	return 1
}

func (r release) kubelets(ctx context.Context, nodes []estate.Node) error {
	failed := make([]error, len(nodes))
	reach.Each(len(nodes), reach.AtOnce, func(i int) { failed[i] = r.bring(ctx, nodes[i], config.Kubelet) })
	return errors.Join(failed...)
}

// pull makes all nodes pull what they will run, before the first program changes.
func (r release) pull(ctx context.Context) error {
	failed := make([]error, len(r.c.nodes))
	reach.Each(len(r.c.nodes), reach.AtOnce, func(i int) {
		if !r.c.nodes[i].Frozen {
			failed[i] = r.pullOn(ctx, r.c.nodes[i])
		}
	})
	return r.unpulled(failed)
}

// ErrNotPulled says that an upgrade of Kubernetes ended before it changed a node.
var ErrNotPulled = errors.New("images cannot be pulled")

// unpulled joins the errors of the nodes. Those that cannot pull an image mostly have the same reason, so
// they are one error.
func (r release) unpulled(failed []error) error {
	var first *unpulled
	var nodes []string
	var others []error
	for i, err := range failed {
		var u *unpulled
		if !errors.As(err, &u) {
			others = append(others, err)
			continue
		}
		if nodes = append(nodes, r.c.nodes[i].Name); first == nil {
			first = u
		}
	}
	if first == nil {
		return errors.Join(others...)
	}
	return errors.Join(append([]error{outcome.Refuse("Kubernetes is not upgraded to "+r.version+": its images cannot be pulled on "+some(nodes),
		first.ref+": "+first.told.Why,
		advice.Sayf("no node was changed for it; check %s, then run `%s`", imageSources,
			advice.Bastide("upgrade", advice.Env))).Because(ErrNotPulled)}, others...)...)
}

func (r release) pullOn(ctx context.Context, n estate.Node) error {
	c := r.c
	wanted, err := c.renderer.Node(n, c.Reach.At())
	if err != nil {
		return err
	}
	before, err := c.meanwhile(wanted)
	if err != nil {
		return err
	}
	images := before.Images()
	for program, image := range images {
		if lags(image, wanted.Images()[program], r.version) {
			images = r.next(images, wanted.Images(), program)
		}
	}
	m := &machineStep{c: c, node: n, runs: before.Bytes()}
	if m.config, err = wanted.With(images); err != nil {
		return err
	}
	s, err := c.Reach.Open(n)
	if err != nil {
		return err
	}
	defer s.Close()
	return c.fetch(ctx, s, m)
}

// bring changes one program of a node if it is of an earlier minor version, and waits until the node
// works again.
func (r release) bring(ctx context.Context, n estate.Node, program string) error {
	c := r.c
	defer r.done.Add(1)
	wanted, err := c.renderer.Node(n, c.Reach.At())
	if err != nil {
		return err
	}
	images := c.images(wanted)
	if lags(images[program], wanted.Images()[program], r.version) {
		c.running.images.Store(n.Name, r.next(images, wanted.Images(), program))
		if err := c.changeNow(ctx, n, wanted, func(*machineStep) bool { return true }); err != nil {
			return err
		}
	}
	if program == config.APIServer {
		return r.serves(ctx, n)
	}
	return nil
}

// lags says whether an upgrade to a version changes a program. A patch can hold it back.
func lags(image, wanted, version string) bool {
	return config.EarlierMinor(image, version) && config.EarlierMinor(image, wanted)
}

// next are the images of a node after its next change. kube-proxy goes with the scheduler: it is a
// DaemonSet, and its version in the configuration restarts nothing.
func (r release) next(have, wanted config.Images, program string) config.Images {
	out := config.Images{}
	for p, image := range have {
		if p == program || p == config.Proxy && program == config.Scheduler {
			if image = wanted[p]; config.EarlierMinor(r.version, image) {
				image = config.At(image, r.version)
			}
		}
		out[p] = image
	}
	return out
}

// changeNow changes a node for a step of the whole cluster, if what it runs needs that.
func (c *Cluster) changeNow(
	ctx context.Context, n estate.Node, wanted config.Rendered, needs func(*machineStep) bool,
) error {
	meanwhile, err := c.meanwhile(wanted)
	if err != nil {
		return err
	}
	s, err := c.Reach.Open(n)
	if err != nil {
		return err
	}
	defer s.Close()
	m := &machineStep{c: c, node: n, config: meanwhile}
	mode, boot, err := c.chooseMode(ctx, s, m)
	if err != nil || !needs(m) {
		return err
	}
	return c.updateInLane(ctx, s, m, mode, boot)
}

// serves waits until a node's own API server answers with the version.
func (r release) serves(ctx context.Context, n estate.Node) error {
	last := ""
	return r.c.Reach.Until(ctx, r.c.Reach.Limits.Reboot, func(ctx context.Context) (bool, error) {
		k, err := r.c.Reach.ServerOf(n)
		if err != nil {
			return false, err
		}
		defer k.Close()
		if last, err = reach.ServerVersion(ctx, k); err != nil {
			last = err.Error()
		}
		if config.VersionOf(last) != "" && !config.EarlierMinor(last, r.version) {
			return true, nil
		}
		r.c.Reach.Note(n.Name, "its API server answers: "+last)
		return false, nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("the API server of %s did not answer as %s within %s", n.Name, r.version, after), "it answers: "+last,
			advice.Sayf("no other node was changed; look at it with `%s`, then run `%s` again",
				r.c.Reach.Talosctl(n.Name, "get", "staticpodstatus"), advice.Bastide("upgrade", advice.Env)))
	})
}

// running is what the nodes run of Kubernetes while an upgrade is planned.
type running struct {
	images sync.Map // config.Images, by node
	server string   // version of the oldest API server; empty if no upgrade is planned

}

// images are those that a node has now, while an upgrade of Kubernetes is still to come.
func (c *Cluster) images(wanted config.Rendered) config.Images {
	have, _ := c.running.images.Load(wanted.Node)
	known, _ := have.(config.Images)
	return wanted.Images().Until(known, c.running.server)
}

// meanwhile is the configuration of a node with these images.
func (c *Cluster) meanwhile(wanted config.Rendered) (config.Rendered, error) {
	if c.running.server == "" || wanted.Node == "" {
		return wanted, nil
	}
	return wanted.With(c.images(wanted))
}
