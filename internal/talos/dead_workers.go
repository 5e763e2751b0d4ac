package talos

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/reach"
)

// Silences remembers for which nodes a command has waited in vain, over all its surveys. It may be nil.
type Silences struct {
	limits   sync.Map // by node: how long a later survey waits at most
	released sync.Map // the nodes that had maintain's taint, which a restore takes away with the Kubernetes that has it
}

// releasedWorkers returns the workers that maintain has powered off, and that are still off.
func (s *Silences) releasedWorkers(seen Seen) (names []string) {
	s = cmp.Or(s, &Silences{})
	for _, k := range seen.known {
		if kube.Released(&k.Object) {
			s.released.Store(k.Name, true)
		}
	}
	for _, node := range seen.sights {
		if _, released := s.released.Load(node.node.Name); released && node.off && node.node.Role == estate.RoleWorker {
			names = append(names, node.node.Name)
		}
	}
	return names
}

// patience is how long a survey waits for a node.
func (s *Silences) patience(node string, usual time.Duration) time.Duration {
	if s == nil {
		return usual
	}
	if limit, waited := s.limits.Load(node); waited {
		return min(usual, limit.(time.Duration))
	}
	return usual
}

// note takes the result of a survey that waited so long. A dead worker is asked only once from then on. Another silent
// node keeps the short default wait, because the run may have repaired the way to it. A restore stops and starts
// the workers, which does not earn a dead one a second wait.
func (s *Silences) note(sights []sight, dead []string, patience time.Duration, restoring bool) {
	for _, seen := range sights {
		switch {
		case s == nil:
		case restoring && seen.off && seen.node.Role == estate.RoleWorker:
		case !seen.silent():
			s.limits.Delete(seen.node.Name)
		case slices.Contains(dead, seen.node.Name):
			s.limits.Store(seen.node.Name, time.Nanosecond)
		case patience >= reach.Defaults().Patience:
			s.limits.Store(seen.node.Name, reach.Defaults().Patience)
		}
	}
}

// silent says that the server runs and the way to it is open, and that Talos does not answer.
func (s sight) silent() bool {
	return s.powered && s.contact.State == reach.Unreachable && s.contact.Hopeless == nil
}

// dead says that neither Talos nor the kubelet of a worker answers. A worker that fell silent while bastide changed it
// does not count: the same change could cost the next worker too.
func (s sight) dead(known []kube.Node) bool {
	return s.node.Role == estate.RoleWorker && s.silent() && slices.ContainsFunc(known, func(k kube.Node) bool {
		return k.Name == s.node.Name && k.Silent && !k.CordonedHere() && !diedOfChange(k)
	})
}

// changing is an annotation of a worker's Node, from before it gets a configuration until it works with it.
const changing = "bastide/changing"

func diedOfChange(k kube.Node) bool { return markedAtLast(k, changing) }

// markedAtLast ignores an annotation that a killed run has left, if the kubelet still reported an hour later.
func markedAtLast(k kube.Node, annotation string) bool {
	text := k.Object.Annotations[annotation]
	at, err := time.Parse(time.RFC3339, text)
	return text != "" && !slices.ContainsFunc(k.Object.Status.Conditions, func(c core.NodeCondition) bool {
		return err == nil && c.Type == core.NodeReady && c.LastHeartbeatTime.Sub(at) > time.Hour
	})
}

// markDeadRemovals finds the dead workers among those that have left the file.
func markDeadRemovals(ctx context.Context, c *Cluster, live *plan.Live, known []kube.Node) {
	for _, k := range known {
		o := live.Steps[blueprint.ID(blueprint.KindRemovedNode, k.Name)]
		if n, removed := o.Spec.(blueprint.RemovedNode); removed && c.skipDead && !n.Votes() && isDead(ctx, c, k) {
			o.Dead = true
			live.Steps[o.Step] = o
		}
	}
}

// markChanging sets that annotation, and returns the function that removes it. Errors do not count, because the change
// may be the repair of Kubernetes.
func markChanging(ctx context.Context, c *Cluster, n estate.Node) (unmark func()) {
	joined := slices.ContainsFunc(c.observed.known, func(k kube.Node) bool { return k.Name == n.Name })
	set := func(value *string) {
		if n.Role != estate.RoleWorker || !joined {
			return
		}
		if api, err := c.Reach.Kubernetes(); err == nil {
			defer api.Close()
			_ = api.Patch(ctx, kube.Nodes.Named(n.Name),
				map[string]map[string]map[string]*string{"metadata": {"annotations": {changing: value}}})
		}
	}
	set(new(time.Now().UTC().Format(time.RFC3339)))
	return func() { set(nil) }
}

// DeadWorkers are the names of the workers that a run goes on without.
type DeadWorkers []string

// deadWorkers finds them. In a restore, what Kubernetes says is missing or old, so Talos alone decides.
func deadWorkers(seen Seen, restoring bool) (dead DeadWorkers) {
	for _, s := range seen.sights {
		if s.dead(seen.known) || (restoring && s.node.Role == estate.RoleWorker && s.silent()) {
			dead = append(dead, s.node.Name)
		}
	}
	return dead
}

// Has says whether a node is one of them.
func (d DeadWorkers) Has(node string) bool { return slices.Contains(d, node) }

// leaveOut keeps a plan from starting or configuring them, and from waiting until they are Ready.
func (d DeadWorkers) leaveOut(g *blueprint.Graph, live *plan.Live) {
	if len(d) == 0 {
		return
	}
	for _, step := range g.Steps {
		if nodes, is := step.Spec.(blueprint.KubernetesNodes); is {
			nodes.Ready = slices.DeleteFunc(slices.Clone(nodes.Ready), d.Has)
			step.Spec = nodes
			g.Replace(step)
		} else if (step.Kind == blueprint.KindMachine || step.Kind == blueprint.KindPower) && d.Has(step.Node) {
			step.Turns.Frozen = true
			g.Replace(step)
		}
	}
	live.Pending = append(live.Pending, d.lines()...)
}

func (d DeadWorkers) lines() (out []string) {
	for _, node := range d {
		out = append(out, advice.Sayf("%s does not answer, so it is left out; replace it with `%s`, or run `%s` when it "+
			"is back", node, advice.Bastide("node", "replace", advice.Env).With(d...), advice.Up()).Text)
	}
	return out
}

// isDead asks a node that is about to be deleted, and may have left the file. If only its kubelet is silent, its pods
// may still serve.
func isDead(ctx context.Context, c *Cluster, k kube.Node) bool {
	if !k.Silent || len(k.InternalIPs) == 0 {
		return false
	}
	address, _ := netip.ParseAddr(k.InternalIPs[0])
	if c.estate.Public() { // this machine reaches only public addresses
		address = c.Reach.At().Nodes[k.Name]
	}
	if !address.IsValid() {
		return false
	}
	s, err := c.Reach.Admit(address, nil)
	if err != nil {
		return false
	}
	defer s.Close()
	_, err = s.Version(ctx)
	return ctx.Err() == nil && (reach.Code(err) == codes.Unavailable || reach.Code(err) == codes.DeadlineExceeded)
}
