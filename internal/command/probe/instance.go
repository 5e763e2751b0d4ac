package probe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
)

// machine is a server on which Talos has answered.
type machine struct {
	reach.Unconfigured
	reach.Hardware
	server      string // its ID
	hasFirewall bool   // an experiment has given it a firewall
	served      bool   // it has passed the health check of a load balancer
	reattached  bool   // it was silent until the gateway got a new attachment
}

// bootInstance creates the Instance of a set, and waits until Talos answers there. All its experiments share one
// result.
func (l *lab) bootInstance(ctx context.Context, set Set) (*machine, error) {
	b := l.variantFor(set)
	m := l.machines[set]
	return m, l.once("boot "+string(set), func() error {
		if err := b.inStock(ctx, set); err != nil {
			return err
		}
		address := blueprint.KindAddress
		if set != Private {
			address = blueprint.KindPublicIP
		}
		power, err := b.ensure(ctx, b.nodeStep(blueprint.KindPower, set))
		if err == nil {
			err = b.makeReachable(ctx, set)
		}
		if err != nil {
			return err
		}
		at, _ := l.Get(b.nodeStep(address, set).ID)
		m.server = power.CloudID
		m.Unconfigured = reach.Unconfigured{Dial: b.Dialer(ctx, b.survey(b.graph, l)), Address: blueprint.AddressIn(at.Spec)}
		m.Hardware, err = l.readHardware(ctx, m, l.Limits.Boot)
		if set == Private && errors.Is(err, reach.ErrSilent) {
			return l.retryWithNewAttachment(ctx, m)
		}
		return err
	})
}

// inStock keeps a set from buying an image for an Instance that it cannot get.
func (b *variant) inStock(ctx context.Context, set Set) error {
	step := b.nodeStep(blueprint.KindServer, set)
	server := step.Spec.(blueprint.Server)
	stock, err := b.Cloud.Of(step.Node).Offers().Stock(ctx)
	if has := stock[server.Type]; err == nil && (has == "" || has == "shortage") {
		return inconclusiveError(server.Zone + " has no " + server.Type)
	}
	return err
}

// makeReachable makes the Instance of a set reachable: through the bastion if it is private, or else by the rules of
// its group.
func (b *variant) makeReachable(ctx context.Context, set Set) error {
	if set == Private {
		return b.openDoor(ctx)
	}
	for _, s := range b.graph.Steps {
		if rules, ok := s.Spec.(blueprint.SecurityRules); ok && rules.Pool == b.node(set).Pool {
			if _, err := b.ensure(ctx, s); err != nil {
				return err
			}
		}
	}
	return nil
}

// readHardware reads a machine's hardware from Talos, and tries again until Talos answers.
func (l *lab) readHardware(ctx context.Context, m *machine, limit time.Duration) (h reach.Hardware, err error) {
	err = l.retry(ctx, limit, func() (err error) {
		h, err = m.Unconfigured.Hardware(ctx)
		return err
	})
	return h, err
}

// retry repeats a call of Talos until it works or the time is over.
func (l *lab) retry(ctx context.Context, limit time.Duration, call func() error) error {
	showProgress(ctx, fmt.Sprintf("waiting up to %.0f min for Talos to answer", limit.Minutes()))
	for begun := time.Now(); ; {
		err := call()
		switch {
		case err == nil:
			return nil
		case ctx.Err() == nil && time.Since(begun) > limit:
			return fmt.Errorf("after %s: %w", limit, err)
		}
		if err := api.Sleep(ctx, l.Limits.Pause); err != nil {
			return err
		}
	}
}

// judgeSilence is the result for a public address at which Talos did not answer. Firewalls admit only admin.cidrs,
// so the belief is wrong only if another experiment shows that this machine is in them.
func (l *lab) judgeSilence(ctx context.Context, set Set, err error) (answer, error) {
	if !errors.Is(err, reach.ErrSilent) {
		return answer{}, err
	}
	admitted := slices.Contains(l.Paid, Private) && l.private.openDoor(ctx) == nil
	if !admitted && set != Instance && slices.Contains(l.Paid, Instance) {
		_, other := l.bootInstance(ctx, Instance)
		admitted = other == nil
	}
	if admitted {
		return wrong("%v, although this machine is in admin.cidrs", err)
	}
	return answer{},
		inconclusiveError(err.Error() + "; admin.cidrs may lack this machine's address, which the set private would show")
}

func imageImport(ctx context.Context, l *lab) (answer, error) {
	b := l.public
	if !b.estate.Talos.MakesImage() {
		return answer{}, inconclusiveError("the file names talos.snapshot, so nothing is imported")
	}
	if err := b.inStock(ctx, Instance); err != nil {
		return answer{}, err
	}
	snapshot := b.step(b.nodeStep(blueprint.KindVolume, Instance).Spec.(blueprint.Volume).Image)
	switch _, err := b.ensure(ctx, snapshot); {
	case errors.Is(err, scaleway.ErrImport):
		return wrong("the snapshot ended in the state error")
	case err != nil:
		return answer{}, err
	}
	return holds("the snapshot became available")
}

func publicBoot(ctx context.Context, l *lab) (answer, error) { return l.judgeBoot(ctx, Instance) }
func armBoot(ctx context.Context, l *lab) (answer, error)    { return l.judgeBoot(ctx, ARM) }

func (l *lab) judgeBoot(ctx context.Context, set Set) (answer, error) {
	if _, err := l.bootInstance(ctx, set); err != nil {
		return l.judgeSilence(ctx, set, err)
	}
	return holds("Talos answered on a %s", l.variantFor(set).node(set).Type)
}

func instanceUUID(ctx context.Context, l *lab) (answer, error) {
	m, err := l.bootInstance(ctx, Instance)
	if err != nil {
		return answer{}, err
	}
	showProgress(ctx, "stopping the Instance, and starting it again")
	start := l.public.nodeStep(blueprint.KindPower, Instance)
	stop := start
	stop.Spec = blueprint.Power{Server: start.Spec.(blueprint.Power).Server, State: "stopped"}
	for _, step := range []blueprint.Step{stop, start} {
		if _, err := l.public.Apply(ctx, step, l); err != nil {
			return answer{}, err
		}
	}
	again, err := l.readHardware(ctx, m, l.Limits.Boot)
	switch {
	case err != nil:
		return answer{}, err
	case again.UUID != m.UUID:
		return wrong("the UUID changed with a stop and a start")
	case talos.WeakUUID(m.UUID):
		return wrong("the UUID is too easy to guess")
	case !m.Is(m.server):
		return holds("the UUID is not the server's ID, but it stayed the same after a stop and a start")
	}
	return holds("the UUID was the server's ID before and after a stop")
}

// console cannot read the console itself: the API has no call for that.
func console(ctx context.Context, l *lab) (answer, error) {
	m, err := l.bootInstance(ctx, Instance)
	switch {
	case err != nil:
		return answer{}, err
	case l.public.node(Instance).Arch() != "":
		return answer{}, inconclusiveError("bastide adds the serial console only for types with x86_64")
	case m.Cmdline == "":
		return answer{}, inconclusiveError("Talos did not tell its kernel's arguments")
	case !strings.Contains(m.Cmdline, "console=ttyS0"):
		return wrong("the kernel's arguments lack console=ttyS0")
	}
	return holds("the kernel's arguments have console=ttyS0")
}
