package probe

import (
	"context"
	"errors"
	"net/netip"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// openDoor creates the gateway and logs in to its bastion, once.
func (b *variant) openDoor(ctx context.Context) error {
	return b.once("door", func() error {
		if _, err := b.ensure(ctx, b.namedStep(blueprint.KindGatewayNetwork, "gateway")); err != nil {
			return err
		}
		_, err := b.Door(ctx, b.survey(b.graph, b.lab))
		return err
	})
}

func privateBoot(ctx context.Context, l *lab) (answer, error) {
	m, err := l.bootInstance(ctx, Private)
	switch {
	case errors.Is(err, reach.ErrSilent) && l.file.GuardsFirstBoot():
		return answer{seen: "the bastion let bastide in, and " + err.Error(),
			otherwise: "no node can start, or the image's firewall keeps the bastion out; " +
				"write talos.firstBootFirewall: false, and probe again to see which"}, nil
	case errors.Is(err, reach.ErrSilent):
		return wrong("the bastion let bastide in, and %v", err)
	case err != nil:
		return answer{}, err
	}
	h, err := l.afterLeases(ctx, m)
	switch {
	case err != nil:
		return answer{}, err
	case h.DefaultRoutes == 0:
		return wrong("Talos answered, and has no default route")
	}
	return holds("Talos answered through the bastion, and has a default route")
}

func oneLease(ctx context.Context, l *lab) (answer, error) {
	m, err := l.bootInstance(ctx, Private)
	if err != nil {
		return answer{}, err
	}
	h, err := l.afterLeases(ctx, m)
	switch {
	case err != nil:
		return answer{}, err
	case h.LeasedRoutes > 1:
		return wrong("Talos was given %d default routes", h.LeasedRoutes)
	}
	return holds("Talos has no second default route")
}

// afterLeases reads a machine, after all its interfaces have had time to get a DHCP lease.
func (l *lab) afterLeases(ctx context.Context, m *machine) (reach.Hardware, error) {
	if err := api.Sleep(ctx, l.Limits.Late); err != nil {
		return reach.Hardware{}, err
	}
	return l.readHardware(ctx, m, l.Limits.Boot)
}

// controllersBalancer is the load balancer that the key of the cloud controller creates.
func (b *variant) controllersBalancer() blueprint.Step {
	return b.extraStep("service", func(name string) blueprint.Spec {
		spec := b.namedStep(blueprint.KindLoadBalancer, "api").Spec.(blueprint.LoadBalancer)
		spec.Name = name
		return spec
	})
}

func controllerRights(ctx context.Context, l *lab) (answer, error) {
	b := l.private
	theirs, err := l.withKey(ctx, estate.CloudControllerName)
	if err != nil {
		return answer{}, err
	}
	network, err := b.ensure(ctx, b.step(blueprint.ID(blueprint.KindPrivateNetwork, b.estate.Name)))
	// Scaleway takes any free address for this load balancer, so all others are booked first.
	if err == nil {
		err = b.ensureDependencies(ctx, b.database())
	}
	if err == nil {
		_, err = l.endpoint.ensure(ctx, l.endpointStep(blueprint.KindAddress))
	}
	if err != nil {
		return answer{}, err
	}
	balancer, err := theirs.Apply(ctx, b.controllersBalancer(), l)
	if err == nil {
		err = theirs.Cloud.TryAttach(ctx, balancer.CloudID, network.CloudID)
	}
	switch {
	case api.Forbidden(err):
		return judgeRefusal(theirs.Cloud, "could not attach the load balancer", err)
	case err != nil:
		return answer{}, theirs.Cloud.Failed("could not attach the load balancer", err)
	}
	return holds("the key created a load balancer and attached it")
}

// towardsTalos leads a backend to the Talos API of some machines.
func towardsTalos(backend blueprint.Step, machines ...netip.Addr) blueprint.Step {
	to := backend.Spec.(blueprint.LBBackend)
	to.Port = reach.APIPort
	to.Servers = machines
	to.Check = blueprint.CheckText(blueprint.Protocol, to.Port, blueprint.CheckDelay, blueprint.CheckTimeout,
		blueprint.CheckRetries)
	backend.Spec = to
	return backend
}

// healthChecks closes Talos's API to all but the expected ranges, and has a load balancer check that port.
func healthChecks(ctx context.Context, l *lab) (answer, error) {
	b := l.private
	m, err := l.bootInstance(ctx, Private)
	if err != nil {
		return answer{}, err
	}
	expected := *b.estate
	expected.Admin.CIDRs = []estate.Prefix{b.estate.Network.CIDR, {Prefix: netip.MustParsePrefix("100.64.0.0/10")}}
	firewall, err := config.First(&expected)
	if err == nil {
		err = l.retry(ctx, l.Limits.Boot, func() error { return m.Apply(ctx, firewall) })
	}
	if err != nil {
		return answer{}, err
	}
	m.hasFirewall = true
	backend := towardsTalos(b.namedStep(blueprint.KindLBBackend, "api"), m.Address)
	frontend := b.namedStep(blueprint.KindLBFrontend, "api")
	to := backend.Spec.(blueprint.LBBackend)
	for _, step := range []blueprint.Step{backend, frontend} {
		if _, err := b.ensure(ctx, step); err != nil {
			return answer{}, err
		}
	}
	showProgress(ctx, "waiting for a health check")
	balancer, _ := l.Get(to.LoadBalancer)
	passed, failed, err := b.Cloud.Backends().AwaitHealthCheck(ctx, balancer.CloudID, l.Limits.Health)
	switch {
	case err != nil:
		return answer{}, err
	case passed:
		m.served = true
		return holds("the check passed a firewall that admits only these ranges")
	case !failed:
		return answer{}, inconclusiveError("the load balancer reported no health check")
	}
	if _, err := l.readHardware(ctx, m, l.Limits.Boot); err != nil { // the node itself may be the reason
		return answer{}, err
	}
	return wrong(
		"the check failed behind a firewall that admits only these ranges, while Talos answered through the bastion")
}

// bastionSource gives the machine the firewall of a first boot. That can shut the probe out for good, so the other
// experiments in maintenance mode end first. If the image has that firewall, this undoes the change of healthChecks.
func bastionSource(ctx context.Context, l *lab) (answer, error) {
	m, err := l.bootInstance(ctx, Private)
	if err != nil {
		return answer{}, err
	}
	l.waitFor(ctx, "bastion-refusal")
	gateway, _ := l.Get(l.private.namedStep(blueprint.KindAddress, "gateway").ID)
	firewall := estate.FirstBootFirewall(blueprint.AddressIn(gateway.Spec))
	if err = l.retry(ctx, l.Limits.Shut, func() error { return m.Apply(ctx, firewall) }); err == nil {
		m.hasFirewall = true
		err = api.Sleep(ctx, l.Limits.Late) // Talos answers before it has loaded the rules
	}
	if err == nil {
		_, err = l.readHardware(ctx, m, l.Limits.Shut)
	}
	switch {
	case m.hasFirewall && errors.Is(err, reach.ErrSilent): // the firewall of healthChecks admits the gateway too
		return wrong("Talos answered without a firewall, and not behind one that admits the gateway's address")
	case err != nil:
		return answer{}, err
	}
	return holds("Talos answered behind a firewall that admits only the gateway's address")
}
