package operation

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"

	"golang.org/x/crypto/ssh"

	"bastide/internal/backup/loss"
	"bastide/internal/estate"
	"bastide/internal/estate/gitignore"
	"bastide/internal/image/factory"
	"bastide/internal/image/images"
	"bastide/internal/image/rescue"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos/config"
	"bastide/internal/team"
)

// Apply lets each layer apply its steps of a plan. There may be no cluster yet.
func (s Env) Apply(ctx context.Context, v *Survey, p plan.Plan, report Report) error {
	if err := loss.RecordEmptied(ctx, s.Session, v.Survey, p); err != nil {
		return err
	}

	if err := v.Team.Record(ctx, p, team.OnlyKeys); err != nil {
		return err
	}
	if team.ChangesFiles(p) {
		gitignore.Protect(s.Estate.Dir, s.Notice)
	}

	if factoryQuestion(v.Survey, p) == images.WhetherRefused {
		v.Images.Register(ctx) // this changes the Image Factory, so it has to wait for the confirmation and the lock
	}
	if !config.Upgrades(v.Estate.Talos.Version) { // then up prepares an upgrade with talosctl
		if err := RegisterInstallers(ctx, v); err != nil {
			return err
		}
	}

	if v.Cluster != nil {
		v.Cluster.Expect(p)
		v.Cluster.Drainer.Expect(p, v.SkipChecks)
	}

	p, err := s.createRootFirst(ctx, v.Survey, p)
	if err != nil {
		return err
	}
	return s.Walk(ctx, v, p, report)
}

// RegisterInstallers registers the images to which the nodes are upgraded with the Image Factory. They contain what the
// hardware needs and, on Elastic Metal, the current admin.cidrs.
func RegisterInstallers(ctx context.Context, v *Survey) error {
	var all []estate.Talos
	for _, n := range v.Estate.Nodes() {
		t, err := config.ImageFor(v.Estate, n)
		if err != nil {
			return err
		}
		all = append(all, t)
	}

	v.Images.Register(ctx, all...)
	return nil
}

// createRootFirst creates the resource that carries the estate's deadline before all others. It returns the rest of the
// plan.
func (s Env) createRootFirst(ctx context.Context, v *session.Survey, p plan.Plan) (plan.Plan, error) {
	i := slices.IndexFunc(p.Actions, func(a plan.Action) bool {
		return a.Op == plan.Create && scaleway.IsRoot(v.Estate, a.Step.ID)
	})
	if v.Estate.Expires.IsZero() || i < 0 {
		return p, nil
	}

	seen, err := s.Locked(v.Layers[blueprint.LayerCloud]).Apply(ctx, p.Actions[i], v.Live)
	if err != nil {
		return p, err
	}

	v.Live.Steps[seen.Step] = seen
	p.Actions = slices.Clone(p.Actions)
	p.Actions[i].Op = plan.Keep
	return p, nil
}

// Walk is Apply without its preparations.
func (s Env) Walk(ctx context.Context, v *Survey, p plan.Plan, report Report) error {
	w := run.New(p, v.Live)
	v.Known = w.Known()

	// Before the bootstrap there might be no door, and the steps that start etcd check it themselves.
	_, bootstrapped := v.Live.Steps[blueprint.ID(blueprint.KindEtcdBootstrap, v.Estate.Name)]
	if bootstrapped && s.Config().Quorum != nil {
		stopWatching := v.Cluster.Etcd().Watch(ctx)
		defer stopWatching()
	}

	return w.Run(ctx, func(k blueprint.Kind) run.Executor { return s.Executor(v, k) }, report)
}

// Executor returns the executor for the steps of one kind. It applies them only while the run holds the lock.
func (s Env) Executor(v *Survey, k blueprint.Kind) run.Executor {
	layer := v.Layers[k.Facts().Layer]
	if k == blueprint.KindServer || k == blueprint.KindPower {
		layer = explainingShortages(v.Survey, layer)
	}
	switch {
	case k.Facts().Layer == blueprint.LayerDisks:
		layer = s.disks(v)
	case k.Facts().Layer == blueprint.LayerNodes:
		layer = s.removeNode(v.Survey)
	case k == blueprint.KindServer && v.Cluster != nil:
		layer = s.stopping(v.Survey, layer)
	case k == blueprint.KindPower && v.Cluster != nil:
		layer = s.starting(v.Survey, layer)
	case k == blueprint.KindPodRegistry:
		layer = v.Installer.PushFirst(layer)
	case k == blueprint.KindBucket:
		layer = s.emptying(layer)
	case k == blueprint.KindMachine:
		layer = s.joining(v.Survey, layer)
	case k == blueprint.KindKubernetesNodes:
		layer = rejoining(v.Survey, layer)
	}

	if v.Cluster != nil {
		layer = s.guardEdge(v.Survey, layer)
	}
	return s.Locked(layer)
}

// disks returns the layer that writes Talos to the disks of Elastic Metal. The layer first adds the server to the
// firewalls of the other nodes, which might be older than its address.
func (s Env) disks(v *Survey) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		if err := v.Cloud.LetIn(ctx, known); err != nil {
			return plan.Observed{}, err
		}

		disks := rescue.Layer{
			Estate:    v.Estate,
			Cloud:     v.Cloud.Of(a.Step.Node).MetalBoot(),
			LookupEnv: s.Config().LookupEnv,
			Step:      s.Say,
			Reading:   v.Images.Reading,
			Wish:      rescue.Wish{Erase: v.Disks.Erase},
			Factory:   func() (*factory.Factory, error) { return factory.New(v.Images.Factory) },
			Signers: func() ([]ssh.Signer, error) {
				signers, _, err := s.Signers()
				return signers, err
			},
			Talos: func() (estate.Talos, error) {
				nodes := v.Estate.Nodes()
				i := slices.IndexFunc(nodes, func(n estate.Node) bool { return n.Name == a.Step.Node })
				return config.ImageFor(v.Estate, nodes[i])
			},
		}

		if slices.Contains(v.Live.Renewed, a.Step.ID) {
			disks.Wish.Again = true
			disks.Wish.Position = v.Disks.Position
		}
		return disks.Apply(ctx, a, known)
	}
}

// announcing keeps an older list of servers from overwriting a newer one.
var announcing sync.Mutex

// joining announces a new node's server before the node gets its first configuration.
func (s Env) joining(v *session.Survey, cluster run.Executor) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		if a.Op == plan.Update {
			return cluster.Apply(ctx, a, known)
		}

		say := func(text string) { s.Say(a.Step.ID, text) }
		if err := forgetLostNode(ctx, v, a.Step.Node, say); err != nil {
			return plan.Observed{}, err
		}
		if err := s.Announce(ctx, v); err != nil {
			return plan.Observed{}, err
		}
		return cluster.Apply(ctx, a, known)
	}
}

// Announce updates the lists of servers and of kubelets, if the cluster runs and bastide manages their add-ons.
func (s Env) Announce(ctx context.Context, v *session.Survey) error {
	nodes := v.Live.Steps[blueprint.ID(blueprint.KindKubernetesNodes, v.Estate.Name)]
	if !nodes.Settled || v.Request.Recovery != nil {
		return nil
	}

	announcing.Lock()
	defer announcing.Unlock()

	if manages(v.Live, estate.KubeletCertificatesName) {
		if err := v.AddOns.AnnounceKubelets(ctx, v.Now()); err != nil {
			return err
		}
	}
	if manages(v.Live, estate.StorageName) {
		return v.AddOns.AnnounceServers(ctx, v.Now())
	}
	return nil
}

// manages reports whether an add-on is installed, and Argo CD does not own it.
func manages(known plan.Known, addOn string) bool {
	o, installed := known.Get(blueprint.ID(blueprint.KindAddOn, addOn))
	return installed && o.Owner == ""
}

// announceLate corrects the list of kubelets after a run. Its add-on does not wait for the addresses of all nodes,
// because the control plane needs it first, and Elastic Metal may come much later.
func announceLate(ctx context.Context, v *session.Survey, p plan.Plan) error {
	step := blueprint.ID(blueprint.KindAddOn, estate.KubeletCertificatesName)
	applied := slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		return a.Step.ID == step && a.Op != plan.Keep && a.Op != plan.Delete
	})
	if !applied || v.Live.Steps[step].Owner != "" {
		return nil
	}
	return v.AddOns.AnnounceKubelets(ctx, v.Now())
}

// stopping drains a node before its server is stopped for a change, and waits until the node is back.
func (s Env) stopping(v *session.Survey, cloud run.Executor) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (seen plan.Observed, err error) {
		if a.Lane == (plan.Lane{}) { // the server keeps running, or is already off
			return cloud.Apply(ctx, a, known)
		}

		var undone error
		err = v.Cluster.Stop(ctx, a.Step.Node, func(text string) { s.Say(a.Step.ID, text) }, func() error {
			seen, err = cloud.Apply(ctx, a, known)
			if errors.Is(err, scaleway.ErrOldType) { // the node boots, so it gets no traffic before it works
				undone, err = err, nil
			}
			return err
		})
		if undone != nil {
			err = errors.Join(undone, err)
		}
		return seen, err
	}
}

// removeNode removes a node that is no longer in the file: first its pods, then the server, then its Node object. A
// control plane node leaves the load balancer and etcd before its server is deleted. Every part can be repeated after
// the run was killed.
//
// Firewalls admit the addresses of public nodes and etcd members. Only the next plan releases such an address, after
// the firewalls have changed, because a stranger could otherwise get it.
func (s Env) removeNode(v *session.Survey) run.Func {
	return func(ctx context.Context, a plan.Action, _ plan.Known) (plan.Observed, error) {
		node := a.Step.Spec.(blueprint.RemovedNode)
		hasServer := node.Runs()
		say := func(text string) { s.Say(a.Step.ID, text) }

		if node.Votes() {
			if err := v.Cluster.Spare(ctx, node.Node, say); err != nil {
				return plan.Observed{}, err
			}
		}

		if hasServer {
			away, err := v.Cluster.Edge.Leave(ctx, node.Node, say)
			if err != nil {
				return plan.Observed{}, err
			}
			defer away.End()

			if err := v.Cluster.DrainIfPossible(ctx, node.Node, say); err != nil {
				return plan.Observed{}, errors.Join(err, away.Undo(ctx))
			}

			node.Parts = slices.DeleteFunc(slices.Clone(node.Parts), func(p blueprint.RemovedPart) bool {
				etcdAddress := p.Kind == blueprint.KindAddress && node.Votes()
				return p.Kind == blueprint.KindPublicIP || etcdAddress
			})
		}

		if node.Votes() {
			if err := s.leaveControlPlane(ctx, v, node.Node, say); err != nil {
				return plan.Observed{}, err
			}
		}

		if err := deleteAtScaleway(ctx, s, v, node); err != nil {
			return plan.Observed{}, err
		}
		err := v.Cluster.Drainer.Forget(ctx, node.Node, hasServer, say)
		return plan.Observed{Step: a.Step.ID, Status: "removed", Settled: true}, err
	}
}

// deleteAtScaleway deletes a node's resources. Elastic Metal takes its address along, so that leaves DNS first.
func deleteAtScaleway(ctx context.Context, s Env, v *session.Survey, node blueprint.RemovedNode) error {
	if err := s.NameOtherVolumes(ctx, v, node.Node); err != nil {
		return err
	}
	for _, part := range node.Parts {
		if server, is := part.Spec.(blueprint.MetalServer); is && v.Estate.Public() {
			if err := v.Cloud.Withdraw(ctx, v.Cluster.Edge.Records, server.Address); err != nil {
				return err
			}
		}
	}
	return v.Cloud.RemoveNode(ctx, v.Inventory, node)
}

// leaveControlPlane removes a node from the load balancer and from etcd, so that no client or member relies on it.
func (s Env) leaveControlPlane(ctx context.Context, v *session.Survey, node string, say func(string)) error {
	address := config.AddressesOf(v.Graph, v.Estate, netip.Addr{}).Nodes[node]
	if address.IsValid() && !v.Estate.Public() {
		say("leaving the load balancer")
		if err := v.Cloud.Backends().TakeOut(ctx, address); err != nil {
			return v.Cloud.Failed("could not take "+node+" out of the load balancer", err)
		}
	}
	return v.Cluster.Etcd().Leave(ctx, node, say)
}
