package session

import (
	"context"
	"net/netip"
	"slices"
	"sync"

	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/image/images"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
)

// question is what bastide has to ask the Image Factory before it carries out a plan.
func (s *Session) question(v *Survey, p plan.Plan) images.Question {
	var have talos.Installers
	if v.Cluster != nil {
		have = v.Cluster.Installers
	}
	return s.image.QuestionOf(p, images.Proven(v.Inventory, v.Graph, v.Live), have)
}

// Up carries out a plan, and waits for the add-ons that came before the nodes.
func (s *Session) Up(ctx context.Context, v *Survey, p plan.Plan, report func(run.Event)) error {
	if err := s.Begin(ctx, v, p, report); err != nil || v.Cluster == nil {
		return err
	}
	return s.addOns(v.Cluster).Settle(ctx, v.known)
}

// Begin carries out a plan after which another one follows. There may be no cluster yet.
func (s *Session) Begin(ctx context.Context, v *Survey, p plan.Plan, report func(run.Event)) error {
	if err := s.decided(v, p); err != nil {
		return err
	}
	if s.question(v, p) == images.WhetherRefused {
		s.image.Register(ctx) // not earlier: it changes something at the Factory, so it needs a yes and the lock
	}
	if err := s.registerInstallers(ctx); err != nil {
		return err
	}
	if err := s.secure(ctx, p); err != nil {
		return err
	}
	if v.Cluster != nil {
		v.Cluster.Expect(p)
	}
	p, err := s.root(ctx, v, p)
	if err != nil {
		return err
	}
	if err := s.walk(ctx, v, p, report); err != nil || v.Cluster == nil {
		return err
	}
	s.config.Reinstall = slices.DeleteFunc(s.config.Reinstall, func(node string) bool { // done, if another plan follows
		return slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
			return a.Op != plan.Keep && a.Step.ID == blueprint.ID(blueprint.KindMetalDisk, node)
		})
	})
	return nil
}

// walk lets each layer apply its steps of a plan.
func (s *Session) walk(ctx context.Context, v *Survey, p plan.Plan, report func(run.Event)) error {
	w := run.New(p, v.Live)
	v.known = w.Known()
	// Before the bootstrap there may be no door, and the steps that start etcd ask it themselves.
	if _, runs := v.Live.Steps[blueprint.ID(blueprint.KindEtcdBootstrap, s.Estate.Name)]; runs && s.config.Quorum != nil {
		defer v.Cluster.WatchEtcd(ctx)()
	}
	return w.Run(ctx, func(k blueprint.Kind) run.Executor {
		layer := v.layers[k.Facts().Layer]
		if k == blueprint.KindServer && v.Cluster != nil {
			layer = s.stopping(v, layer)
		}
		if k == blueprint.KindMachine {
			layer = s.joining(v, layer)
		}
		return s.locked(layer)
	}, report)
}

// joining announces a new node's server before the node gets its first configuration.
func (s *Session) joining(v *Survey, cluster run.Executor) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		if a.Op != plan.Update {
			if err := s.announce(ctx, v); err != nil {
				return plan.Observed{}, err
			}
		}
		return cluster.Apply(ctx, a, known)
	}
}

// announce updates the storage driver's list of servers, if the cluster runs and bastide manages the driver.
func (s *Session) announce(ctx context.Context, v *Survey) error {
	driver, installed := v.Live.Steps[blueprint.ID(blueprint.KindAddOn, estate.StorageName)]
	runs := v.Live.Steps[blueprint.ID(blueprint.KindKubernetesNodes, s.Estate.Name)].Settled && s.recovery == nil
	if !installed || !runs || driver.Owner != "" {
		return nil
	}
	s.announcing.Lock()
	defer s.announcing.Unlock()
	return s.addOns(v.Cluster).AnnounceServers(ctx, v.now())
}

// stopping moves a node's pods away before its server stops to be changed, and waits until it is back.
func (s *Session) stopping(v *Survey, cloud run.Executor) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (seen plan.Observed, err error) {
		if a.Lane == (plan.Lane{}) { // it does not stop, or is off
			return cloud.Apply(ctx, a, known)
		}
		err = v.Cluster.Stop(ctx, a.Step.Node, func(text string) { s.say(a.Step.ID, text) }, func() error {
			seen, err = cloud.Apply(ctx, a, known)
			return err
		})
		return seen, err
	}
}

// Verify checks the running nodes against the file, and that the load balancer uses them.
func (s *Session) Verify(ctx context.Context, v *Survey) []talos.Check {
	now, gateway := v.now(), v.Inventory.GatewayIP()
	v.Cluster.Place(now)
	if o, ok := now.Get(blueprint.ID(blueprint.KindGatewayIP, blueprint.GatewayName(s.Estate.Name))); ok { // the run may have created it
		gateway = o.Spec.(blueprint.GatewayIP).Address
	}
	var served []talos.Check
	var wg sync.WaitGroup
	wg.Go(func() { served = s.served(ctx, v) })
	checks := v.Cluster.Verify(ctx, gateway)
	wg.Wait()
	return append(checks, served...)
}

// removeNode removes a node that is no longer in the file: first its pods, then the server, then its
// entry in Kubernetes. A control plane node leaves the load balancer and etcd before its server goes.
// All can be repeated after a kill at any point.
//
// Firewalls name the address of a public node and of a member of etcd, so it is released only by the
// next plan, after they have changed. Otherwise a stranger could get it.
func (s *Session) removeNode(v *Survey) run.Func {
	return func(ctx context.Context, a plan.Action, _ plan.Known) (plan.Observed, error) {
		node := a.Step.Spec.(blueprint.RemovedNode)
		machine := node.Runs()
		say := func(text string) { s.say(a.Step.ID, text) }
		if node.Votes() {
			if err := v.Cluster.Spare(ctx, node.Node, say); err != nil {
				return plan.Observed{}, err
			}
		}
		if machine {
			if err := v.Cluster.Drain(ctx, node.Node, say); err != nil {
				return plan.Observed{}, err
			}
			node.Parts = slices.DeleteFunc(slices.Clone(node.Parts), func(p blueprint.RemovedPart) bool {
				return p.Kind == blueprint.KindPublicIP || p.Kind == blueprint.KindAddress && node.Votes()
			})
		}
		if node.Votes() {
			if err := s.leaveControlPlane(ctx, v, node.Node, say); err != nil {
				return plan.Observed{}, err
			}
		}
		if err := s.cloud.RemoveNode(ctx, v.Inventory, node); err != nil {
			return plan.Observed{}, err
		}
		return plan.Observed{Step: a.Step.ID, Status: "removed", Settled: true}, v.Cluster.Forget(ctx, node.Node, machine, say)
	}
}

// leaveControlPlane makes a node useless for the others: the load balancer sends it no clients, and etcd
// does not count it.
func (s *Session) leaveControlPlane(ctx context.Context, v *Survey, node string, say func(string)) error {
	if address := config.AddressesOf(v.Graph, s.Estate, netip.Addr{}).Nodes[node]; address.IsValid() && !s.Estate.Public() {
		say("leaving the load balancer")
		if err := s.cloud.TakeOut(ctx, address); err != nil {
			return s.cloud.Failed("could not take "+node+" out of the load balancer", err)
		}
	}
	return v.Cluster.LeaveEtcd(ctx, node, say)
}

// Permitted refuses plans that the user's options or the file do not allow: Talos cannot undo a reboot, and
// an upgrade needs all control plane nodes.
func (s *Session) Permitted(p plan.Plan) error {
	for _, n := range s.Estate.Nodes() {
		if n.Frozen && n.Role == estate.RoleControlPlane && Upgrades(p, blueprint.KindTalos, blueprint.KindKubernetes) {
			return outcome.Refuse("the cluster is not upgraded: "+n.Name+" is frozen", "control plane nodes have to run the same versions",
				"remove it from `frozen` in the file first; nothing was changed")
		}
	}
	for _, a := range p.Having(plan.Update) {
		if s.config.Try > 0 && a.Step.Kind == blueprint.KindMachine && a.Disruption == plan.Reboot {
			return outcome.Refuse("--try does not work for this plan", "the change of "+a.Step.Node+" needs a reboot, and Talos cannot undo that",
				"run bastide up "+s.config.Path+" without --try; nothing was changed")
		}
	}
	return nil
}
