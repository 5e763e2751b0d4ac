package operation

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/image/images"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll/once"
	"bastide/internal/preflight"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
)

// Obstacles lists everything that prevents a plan from being applied. It only reads.
func (s Env) Obstacles(ctx context.Context, v *Survey, p plan.Plan) preflight.List {
	return append(preflight.Run(ctx, s.preflightInput(v, p)), v.SecretProblems(p, true)...)
}

// Preflight refuses a plan that has obstacles, and lists them all, before anything is bought or deleted.
func (s Env) Preflight(ctx context.Context, v *Survey, p plan.Plan) error {
	in := s.preflightInput(v, p)
	withoutImage := in
	withoutImage.Image = nil // Images.Ask checks it below, and only if all else is right: it registers the image

	found := append(preflight.Run(ctx, withoutImage), v.SecretProblems(p, false)...)
	s.Warn(found.Warnings(false))
	if found.Err() != nil {
		return append(found, preflight.Image(ctx, in)...).Err()
	}

	if _, err := s.Bundle(); err != nil {
		return err
	}
	return v.Images.Ask(ctx, factoryQuestion(v.Survey, p))
}

func (s Env) preflightInput(v *Survey, p plan.Plan) preflight.Input {
	in := preflight.Input{
		Estate:    v.Estate,
		Plan:      p,
		Live:      v.Live,
		Inventory: v.Inventory,
		Cloud:     v.Cloud,
		API:       s.API(),
		Ahead:     s.Clock.Ahead(),
		Bundle:    s.requireBundle,
		Key:       s.Key,
		LookupEnv: s.Config().LookupEnv,
		PodImage:  v.Installer.Check,
		Restoring: v.Request.Recovery != nil,
		Reader:    v.Reader != nil,
		Replica:   func() error { return secrets.CheckReplica(s.Session) },
		Image:     func(ctx context.Context) error { return v.Images.Foresee(ctx, factoryQuestion(v.Survey, p)) },
	}
	in.RefusesOpenNodes = v.RefusesOpenNodes
	in.Broken = brokenNodes(v.Survey)
	in.Outage = v.Request.Purpose == session.ForRestore && !v.Etcd.Works()

	if v.Cluster != nil && v.NoAccess == nil {
		in.Drains = func(ctx context.Context) error { return v.Cluster.Upgradable(ctx, p, v.SkipChecks) }
		in.Health = func(ctx context.Context) error { return v.Cluster.Healthy(ctx, v.Planned) }
	}
	if v.AddOns != nil {
		in.AddOnImages = v.AddOns.Wanted.BuiltInImages
	}
	if v.Reader != nil { // up runs elsewhere, with other keys
		in.Bundle, in.Replica = nil, nil
	}
	if v.Inventory != nil {
		in.First = !v.Inventory.HasServers() && v.Request.Recovery == nil
		in.SSHKeys = s.offeredKeys
	}
	return in
}

// AskPodRights begins to find the rights that the maintenance pod's API key lacks. The task returns a line for each.
func (s Env) AskPodRights(ctx context.Context, v *session.Survey) *once.Task[[]string] {
	in := preflight.Input{Estate: s.Estate, Cloud: v.Cloud, API: s.API(), Key: s.Key}
	return once.Go(ctx, func(ctx context.Context) []string {
		if !s.Estate.Maintenance.InCluster {
			return nil
		}
		return preflight.PodRights(ctx, in)
	})
}

func (s Env) requireBundle() error {
	exists, err := s.Vault().Exists()
	if err != nil {
		return err
	}
	if exists {
		return nil
	}
	return outcome.Refuse("there is no secrets bundle yet", s.Vault().Path+" is missing",
		advice.Sayf("create it with `%s`; if the estate had one, get that back with `%s`",
			advice.Bastide("secrets", "new", advice.Env), advice.Bastide("secrets", "restore", advice.Env)))
}

// offeredKeys returns the user's public SSH keys, and the reasons why other keys were skipped.
func (s Env) offeredKeys() (keys, skipped []string, err error) {
	signers, skipped, err := s.Signers()
	// The results are passed on with the error, because the skipped keys can explain it.
	for _, signer := range signers {
		keys = append(keys, strings.TrimSpace(string(ssh.MarshalAuthorizedKey(signer.PublicKey()))))
	}
	return keys, skipped, err
}

// factoryQuestion returns what bastide has to ask the Image Factory before it carries out a plan.
func factoryQuestion(v *session.Survey, p plan.Plan) images.Question {
	var have talos.Installers
	if v.Cluster != nil {
		have = v.Cluster.Installers
	}
	return v.Images.QuestionOf(p, images.Proven(v.Inventory, v.Graph, v.Live), have)
}

// Verify checks the running nodes against the file, and that the load balancer uses them.
func (s Env) Verify(ctx context.Context, v *session.Survey) []talos.Check {
	defer activity.Begin(ctx, "checking the running nodes")()

	now := v.Now()
	gateway := v.Inventory.GatewayIP()
	v.Cluster.Reach.Place(now)
	if o, ok := now.Get(blueprint.ID(blueprint.KindGatewayIP, blueprint.GatewayName(v.Estate.Name))); ok {
		// This run might have created the address.
		gateway = o.Spec.(blueprint.GatewayIP).Address
	}

	var served []talos.Check
	var wg sync.WaitGroup
	wg.Go(func() { served = s.Served(ctx, v) })

	verify := v.Cluster.Verify
	if v.Known == nil && !s.Wrote() {
		verify = v.Cluster.VerifyUnchanged
	}

	checks := verify(ctx, gateway)
	wg.Wait()
	return append(checks, served...)
}

// servedWithin limits how long a node may take to pass its first health check; the load balancer
// checks every five seconds.
const servedWithin = time.Minute

// PublicAPICheck is the name that Served gives to its checks of the public endpoint.
const PublicAPICheck = "public endpoint"

// Served checks that the load balancer forwards connections to each control plane node. Even a
// healthy node can be missing there.
func (s Env) Served(ctx context.Context, v *session.Survey, off ...string) []talos.Check {
	if v.Estate.Public() {
		return nil
	}

	const want = "running, health check passed"
	patience := min(s.Config().Patience, servedWithin)
	backends, err := v.Cloud.Backends().StillServed(ctx, v.Inventory.Balancers(), patience)
	if err != nil {
		return []talos.Check{{
			Node:  v.Estate.Name + "-api",
			Name:  "load balancer",
			Want:  want,
			Have:  "no answer (" + err.Error() + ")",
			About: talos.Balancer,
			Fix:   advice.Say("run the command again"),

			Unread: true,
		}}
	}

	nodes := map[netip.Addr]string{}
	for node, address := range config.AddressesOf(v.Graph, v.Estate, netip.Addr{}).Nodes {
		nodes[address] = node
	}

	var checks []talos.Check
	for _, backend := range backends {
		node := nodes[backend.Server]
		if node == "" {
			node = backend.Server.String()
		}
		if slices.Contains(off, node) {
			continue
		}

		name := fmt.Sprintf("load balancer to port %d", backend.Port)
		if backend.Public {
			name = PublicAPICheck
		}
		checks = append(checks, talos.Check{
			Node:  node,
			Name:  name,
			OK:    backend.Passed,
			Want:  want,
			Have:  backend.State,
			About: talos.BalancerPort,
			Port:  int(backend.Port),
			Fix: advice.Say("check the node's etcd and API server; if they are healthy, " +
				"its firewall blocks the load balancer " + backend.Balancer),
		})
	}
	return checks
}
