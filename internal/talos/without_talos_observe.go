package talos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// observeWithoutTalos is Observe for a reader who can ask only Kubernetes. A node whose kubelet reports has a
// configuration, and is compared as for any reader. No other node is called configured or unconfigured.
func (c *Cluster) observeWithoutTalos(ctx context.Context, g *blueprint.Graph, cloud plan.Live) (plan.Live, error) {
	live := plan.Live{Steps: map[string]plan.Observed{}, Unreachable: map[string]string{}}
	var err error
	if live.Warnings, err = c.complete(g, cloud); err != nil {
		return live, err
	}
	c.view = c.LookInKubernetes(ctx, cloud)
	stranger := errors.Is(c.view.Err, ErrStranger)
	if outcome.CodeOf(c.view.Err) == outcome.Refused && !stranger { // the bastion rejects the user
		refusal, _ := errors.AsType[*outcome.Error](c.view.Err)
		return live, refusal
	}
	if ctx.Err() != nil {
		return live, poll.Ended(ctx, func() error {
			return outcome.CannotTell("could not read the nodes from Kubernetes", "",
				"run the command again").Because(c.view.Err)
		})
	}
	seen := c.seenInView(cloud)
	c.observed = seen
	live.Warnings = append(live.Warnings, c.assumeConfigurations(seen)...)
	c.readImages(g, seen.sights)
	c.readTexts(seen.sights)
	for _, s := range seen.sights {
		c.observeMachineInView(&live, g, s)
	}
	c.explainChanges(&live, g, seen.sights, seen.health)
	c.observeImages(&live, g, seen)
	c.observeReleases(&live, g)
	c.observeAtRest(&live, g, seen)
	c.observeRejected(&live, g)
	c.observeLocalVolumes(&live, g, seen)
	c.observeOldEtcd(&live, seen)
	c.observeClusterInView(&live, g, cloud, seen)
	live.Pending = slices.Concat(c.otherVersions(), c.frozen(), c.Drainer.CordonedByOthers(seen.known),
		c.foreignLabels(seen.known),
		c.otherVolumes(seen))
	LocalVolumes{c}.observeLocalClaims(ctx, &live, g, seen)
	c.observeStakes(ctx, &live, g, cloud, seen)
	c.markUncompared(&live, g)
	if stranger {
		return live, c.view.Err
	}
	c.Installers, err = c.installers(g, seen)
	return live, err
}

// seenInView gives the view the form of the nodes' own answers. Kubernetes does not tell a node's extensions, so they
// are taken to be the file's.
func (c *Cluster) seenInView(cloud plan.Live) Seen {
	seen := Seen{known: c.view.Kubernetes, health: etcd.Health{Implied: c.view.Err == nil}}
	for i, n := range c.nodes {
		status := c.view.Nodes[i]
		s := sight{node: n, powered: c.powered(cloud, n), off: goesOff(cloud, n), outside: c.outside(cloud, n),
			contact: reach.Contact{State: status.State, Why: status.Problem}}
		if _, joined := nodeNamed(seen.known, n.Name); joined && status.State == reach.Unasked {
			s.contact.State = reach.Ours
			s.stage = health.Stage{Name: "running", Ready: true} // whether it is Ready is in seen.known
			// A reader cannot see the extensions, so the plan claims no change of them.
			image := c.estate.Talos.For(n)
			s.runs = runs{talos: cmp.Or(status.Version, image.Version), schematic: image.SchematicID(),
				extensions: image.Extensions, kernelArgs: image.KernelArgs}
		}
		seen.sights = append(seen.sights, s)
	}
	return seen
}

func (c *Cluster) observeMachineInView(live *plan.Live, g *blueprint.Graph, s sight) {
	id := blueprint.ID(blueprint.KindMachine, s.node.Name)
	if _, planned := g.Step(id); !planned {
		return
	}
	switch {
	case !s.powered || s.contact.State == reach.Ours:
		c.observeMachine(live, g, s, etcd.Health{}, c.view.Kubernetes)
	case s.contact.State == reach.Unreachable:
		live.Unreachable[id] = s.contact.Why
	case c.view.Err == nil || errors.Is(c.view.Err, errNoControlPlane):
		live.Steps[id] = plan.Observed{Step: id, Spec: c.wanted(g, id),
			Status: "not seen in Kubernetes; only Talos tells whether it has a configuration"}
	default:
		live.Unreachable[id] = c.view.unread()
	}
}

// observeClusterInView reads the steps of etcd and Kubernetes.
func (c *Cluster) observeClusterInView(live *plan.Live, g *blueprint.Graph, cloud plan.Live, seen Seen) {
	bootstrap := c.stepOf(blueprint.KindEtcdBootstrap)
	members := c.stepOf(blueprint.KindEtcdMembers)
	switch {
	case errors.Is(c.view.Err, errNoControlPlane): // Scaleway tells all that an admin would see
		c.observeNoEtcd(live, g, seen)
		return
	case c.view.Err != nil:
		for _, id := range []string{bootstrap, members, c.stepOf(blueprint.KindKubernetesNodes)} {
			live.Unreachable[id] = c.view.unread()
		}
		return
	}
	var joined []string
	for _, n := range c.Reach.ControlPlaneNodes() {
		if _, known := nodeNamed(seen.known, n.Name); known {
			joined = append(joined, n.Name)
		}
	}
	slices.Sort(joined)
	live.Steps[bootstrap] = plan.Observed{Step: bootstrap, Status: "bootstrapped", Settled: true,
		Spec: blueprint.EtcdBootstrap{Done: true}}
	live.Steps[members] = plan.Observed{Step: members, Status: "not asked", Settled: true,
		Spec:       blueprint.EtcdMembers{Voters: joined},
		Uncompared: []string{plan.UnseenEtcd}}
	c.observeKubernetes(live, seen.known, seen.sights)
	c.observeRemoved(live, cloud, seen.health, seen.known)
}

// unread is why a step could not be read, on one line.
func (v View) unread() string {
	first, _, _ := strings.Cut(v.Err.Error(), "\n")
	return first
}

// otherVersions names the nodes whose kubelets report another Talos than the file has.
func (c *Cluster) otherVersions() []string {
	var names []string
	for i, status := range c.view.Nodes {
		if !c.nodes[i].Frozen && status.Version != "" && status.Version != c.estate.Talos.Version {
			names = append(names, status.Name+" "+status.Version)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("the file says Talos %s, and these nodes run another one: %s; to upgrade, run: %s",
		c.estate.Talos.Version, strings.Join(names, ", "), advice.Bastide("upgrade", advice.Env))}
}
