package talos

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
	"bastide/internal/poll/once"
	"bastide/internal/talos/reach"
)

// ErrStranger ends Observe if a node belongs to another cluster. What it says of the others is
// still true.
var ErrStranger = errors.New("a node of another cluster")

// Observe reads the cluster steps of a graph, and fills in the wanted configurations. If a
// machine does not run, its step is absent, not unreachable.
func (c *Cluster) Observe(ctx context.Context, g *blueprint.Graph, cloud plan.Live) (plan.Live, error) {
	// Ask the nodes and render their configurations at the same time.
	c.Reach.SetCloud(cloud)
	if c.Reach.WithoutTalos() {
		return c.observeWithoutTalos(ctx, g, cloud)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	looking := once.Go(ctx, func(ctx context.Context) Seen { return c.Look(ctx, cloud) })
	manifests := c.manifestsAhead(ctx, g, cloud)
	warnings, err := c.complete(g, cloud)
	if err != nil {
		return plan.Live{Warnings: warnings}, err
	}
	seen := looking.Wait()
	c.observed = seen
	dead := deadWorkers(seen, c.recovery != nil)
	c.silences.note(seen.sights, dead, c.Reach.Limits.Patience, c.recovery != nil)
	if c.recovery != nil { // starting them would repeat their outage
		c.Released = c.silences.releasedWorkers(seen)
	}
	if c.skipDead {
		c.Dead = slices.Concat(dead, c.Released)
	}
	warnings = append(warnings, c.assumeConfigurations(seen)...)
	live, err := c.interpret(ctx, g, cloud, seen)
	live.Warnings = append(warnings, seen.unknownDocuments()...)
	if err != nil {
		return live, err
	}
	live.Pending = append(c.pending(g, seen), c.otherVolumes(seen)...)
	c.Dead.leaveOut(g, &live)
	c.observeForm(&live, g, seen)
	c.observeManifests(ctx, &live, g, seen, manifests)
	LocalVolumes{c}.observeLocalClaims(ctx, &live, g, seen)
	c.observeStakes(ctx, &live, g, cloud, seen)
	c.markUncompared(&live, g)
	if c.Installers, err = c.installers(g, seen); err != nil {
		return live, err
	}
	for _, s := range seen.sights {
		if s.contact.State == reach.Foreign {
			return live, c.stranger(s.node, s.contact)
		}
	}
	return live, nil
}

// complete renders the configurations, once.
func (c *Cluster) complete(g *blueprint.Graph, cloud plan.Live) (warnings []string, err error) {
	if slices.ContainsFunc(g.Steps, func(s blueprint.Step) bool { m, ok := s.Spec.(blueprint.Machine); return ok && m.Digest != "" }) {
		return nil, nil
	}
	return c.renderer.Complete(g, c.Reach.Place(cloud))
}

// interpret turns answers into steps. Nothing is known of a node of another cluster.
func (c *Cluster) interpret(ctx context.Context, g *blueprint.Graph, cloud plan.Live, seen Seen) (plan.Live, error) {
	live := plan.Live{Steps: map[string]plan.Observed{}, Unreachable: map[string]string{}}
	if err := turnedAway(seen.sights); err != nil {
		return live, err
	}
	if ctx.Err() != nil {
		return live, poll.Ended(ctx, func() error { return unread(seen.sights) })
	}
	c.readImages(g, seen.sights)
	c.readTexts(seen.sights)
	for _, s := range seen.sights {
		c.observeMachine(&live, g, s, seen.health, seen.known)
	}
	c.explainChanges(&live, g, seen.sights, seen.health)
	c.observeAtRest(&live, g, seen)
	c.balancer.leaveOut(&live, g, cloud, seen)
	c.observeRejected(&live, g)
	c.observeLocalVolumes(&live, g, seen)
	c.observeOldEtcd(&live, seen)
	c.observeImages(&live, g, seen)
	c.observeReleases(&live, g)
	defer c.observeRestore(ctx, &live, seen)
	if seen.health.Bootstrapped() {
		c.observeEtcd(&live, seen)
		c.observeAlarm(&live, seen)
		c.observeKubernetes(&live, seen.known, seen.sights)
		c.observeRemoved(&live, cloud, seen.health, seen.known)
		markDeadRemovals(ctx, c, &live, seen.known)
	} else {
		c.observeNoEtcd(&live, g, seen)
	}
	return live, nil
}

// readTexts compares the configurations of the nodes with the wanted ones.
func (c *Cluster) readTexts(sights []sight) {
	reach.Each(len(sights), runtime.GOMAXPROCS(0), func(i int) {
		s := &sights[i]
		if s.contact.State != reach.Ours || s.err != nil {
			return
		}
		wanted, _ := c.renderer.Last(s.node.Name)
		wanted, err := c.meanwhile(wanted)
		if err == nil {
			s.holding, err = s.texts.Holding(wanted)
		}
		if err != nil {
			s.err = c.Reach.Clean(err)
		}
	})
}

// turnedAway says that the bastion rejects the user, so no node can be read.
func turnedAway(sights []sight) error {
	for _, s := range sights {
		if outcome.CodeOf(s.contact.Hopeless) == outcome.Refused {
			return s.contact.Hopeless
		}
	}
	return nil
}

// unread names the nodes that could not be read in time.
func unread(sights []sight) error {
	var names, why []string
	for _, s := range sights {
		text := s.contact.Why
		if s.err != nil {
			text = s.err.Error()
		}
		if s.powered && (s.contact.State != reach.Ours && s.contact.State != reach.Maintenance || s.err != nil) {
			names = append(names, s.node.Name)
			why = append(why, strings.TrimSpace(fmt.Sprintf("%s is %s %s", s.node.Name, s.contact.State, text)))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return outcome.CannotTell("could not read the state of "+strings.Join(names, ", "), strings.Join(why, "; "),
		"make sure that you can reach it, then run the command again")
}

func (c *Cluster) stranger(n estate.Node, seen reach.Contact) error {
	do := advice.Say("check that you named the right environment and have its newest secrets bundle: " +
		"replacing the certificate authorities changes it, so run `git pull`; nothing was changed")
	if c.reader != nil {
		return outcome.Refuse(n.Name+" "+outcome.OfAnotherCluster,
			fmt.Sprintf("its certificate is from %s, and your credentials from %s", seen.Fingerprint,
				c.Reach.User().Fingerprint()),
			"check that you named the right environment, and pull its newest folder people from git: "+
				"replacing the certificate authorities changes that").Because(ErrStranger)
	}
	if n.Metal != nil {
		do = do.And(advice.Sayf("if a stranger configured this server, write its disk again: %s",
			advice.Up("--reinstall", n.Name)))
	}
	return outcome.Refuse(n.Name+" "+outcome.OfAnotherCluster,
		fmt.Sprintf("its certificate is from %s, and the secrets bundle from %s", seen.Fingerprint,
			c.Reach.User().Fingerprint()),
		do).Because(ErrStranger)
}

func (c *Cluster) stepOf(kind blueprint.Kind) string {
	return blueprint.ID(kind, c.estate.Name)
}
