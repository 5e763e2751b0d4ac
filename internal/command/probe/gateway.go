package probe

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"bastide/internal/door"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
)

// bastionRanges creates the gateway as up does: with the bastion on. It then sets the ranges, and reads them back.
func bastionRanges(ctx context.Context, l *lab) (answer, error) {
	b := l.private
	_, err := b.ensure(ctx, b.namedStep(blueprint.KindGateway, "gateway"))
	if err == nil {
		return holds("the gateway took the ranges, and kept them")
	}
	if created, unread := b.Cloud.HasGateway(ctx); unread != nil || !created {
		return answer{}, err
	}
	return judgeRefusal(b.Cloud, "could not set the ranges", err)
}

// gatewayAttachment judges the attachment by the Instance behind it.
func gatewayAttachment(ctx context.Context, l *lab) (answer, error) {
	m, err := l.bootInstance(ctx, Private)
	switch {
	case err != nil:
		return answer{}, err
	case m.reattached:
		return wrong("Talos answered only after the gateway was attached a second time")
	}
	return holds("Talos answered through the first attachment")
}

// retryWithNewAttachment recreates the gateway's attachment, as up does, and waits for a silent machine once more.
func (l *lab) retryWithNewAttachment(ctx context.Context, m *machine) error {
	for _, x := range l.running {
		if x.Set == Database {
			l.waitFor(ctx, x.Name) // its connections use the attachment
		}
	}

	showProgress(ctx, "attaching the gateway a second time")
	b := l.private
	step := b.namedStep(blueprint.KindGatewayNetwork, "gateway")
	err := scaleway.Reattach(ctx, b.Cloud, b.graph, l)
	l.forget(step.ID)
	if err != nil {
		return err
	}
	if _, err := b.ensure(ctx, step); err != nil {
		return err
	}

	m.reattached = true
	m.Hardware, err = l.readHardware(ctx, m, l.Limits.Boot)
	return err
}

const (
	closedPort = 9 // Talos does not listen on it
	noFirewall = "apiVersion: v1alpha1\nkind: NetworkDefaultActionConfig\ningress: accept\n"
)

// bastionRefusal connects to a closed port of the Instance. A firewall would drop that attempt, so it removes the
// firewall once the experiments that need one have ended. bastionSource sets one again.
func bastionRefusal(ctx context.Context, l *lab) (answer, error) {
	m, err := l.bootInstance(ctx, Private)
	if err != nil {
		return answer{}, err
	}

	l.waitFor(ctx, "private-boot", "one-lease", "health-checks", "access-list")
	if err := l.retry(ctx, l.Limits.Shut, func() error { return m.Apply(ctx, noFirewall) }); err != nil {
		return answer{}, err
	}
	if err := api.Sleep(ctx, l.Limits.Late); err != nil { // Talos answers before it has removed the rules
		return answer{}, err
	}

	ctx, cancel := context.WithTimeout(ctx, l.Limits.Shut)
	defer cancel()
	conn, err := m.Dial(ctx, "tcp", netip.AddrPortFrom(m.Address, closedPort).String())
	if err == nil {
		_ = conn.Close()
		return wrong("the bastion accepted a connection to a closed port")
	}

	failed, told := errors.AsType[*door.DialError](err)
	switch {
	case !told || failed.Timeout() || failed.Failure == door.NoBastion:
		return answer{}, err
	case !strings.Contains(strings.ToLower(fmt.Sprint(failed.Err)), "refused"):
		return wrong("%v", failed.Err)
	}
	return holds("%v", failed.Err)
}
