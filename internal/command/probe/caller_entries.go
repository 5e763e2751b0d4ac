package probe

import (
	"cmp"
	"context"
	"errors"
	"net/netip"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/talos/reach"
)

// trialEntry stands for a caller in the bastion's list. The internet does not route it.
var trialEntry = netip.MustParsePrefix("192.0.2.1/32")

// bastionAdd adds one entry to the bastion's list. A change of the gateway might cut connections, so it waits for the
// experiments that use them.
func bastionAdd(ctx context.Context, l *lab) (answer, error) {
	b := l.private
	gateway, err := b.ensure(ctx, b.namedStep(blueprint.KindGateway, "gateway"))
	if err != nil {
		return answer{}, err
	}
	for _, x := range l.running {
		usesGateway := x.Set == Private || x.Set == Database || x.Set == Metal
		if usesGateway && x.Name != "bastion-add" && x.Name != "bastion-delete" {
			l.waitFor(ctx, x.Name)
		}
	}

	seen, err := scaleway.CallerTrials{Cloud: b.Cloud}.TryAddEntry(ctx, gateway.CloudID, trialEntry)
	if err != nil {
		return judgeRefusal(b.Cloud, "could not add an entry", err)
	}

	l.addedEntry = seen.Listed
	switch {
	case !seen.Listed:
		return wrong("Scaleway accepted the entry, but the list lacks it")
	case !seen.KeptOthers:
		return wrong("adding one entry changed the others")
	}
	return holds("the list got the entry, and kept the others")
}

// bastionDelete deletes the entry that bastionAdd has added.
func bastionDelete(ctx context.Context, l *lab) (answer, error) {
	l.waitFor(ctx, "bastion-add")
	if !l.addedEntry {
		return answer{}, inconclusiveError("there is no entry to delete; see bastion-add")
	}

	b := l.private
	gateway, _ := l.Get(b.namedStep(blueprint.KindGateway, "gateway").ID)
	trials := scaleway.CallerTrials{Cloud: b.Cloud}
	switch seen, err := trials.TryDeleteEntry(ctx, gateway.CloudID, trialEntry); {
	case err != nil:
		return judgeRefusal(b.Cloud, "could not delete an entry", err)
	case seen.Listed:
		return wrong("Scaleway accepted the request, but the list still has the entry")
	case !seen.KeptOthers:
		return wrong("deleting one entry changed the others")
	}
	return holds("the list lost the entry, and kept the others")
}

// groupRule deletes the rule that admits this machine to a running Instance, and adds it again.
func groupRule(ctx context.Context, l *lab) (answer, error) {
	m, err := l.bootInstance(ctx, Instance)
	if err != nil {
		return answer{}, err
	}
	l.waitFor(ctx, "instance-uuid")
	if _, err := l.readHardware(ctx, m, l.Limits.Shut); err != nil {
		return answer{}, inconclusiveError("the Instance no longer answered after instance-uuid")
	}

	ended, notDeleted := l.followsRule(ctx, m, false)
	began, notAdded := l.followsRule(ctx, m, true) // also after an error, because public-config needs the rule
	switch err := cmp.Or(notDeleted, notAdded); {
	case err != nil:
		return answer{}, l.public.Cloud.Failed("could not change the rule", err)
	case !ended:
		return wrong("Talos still answered %s after the rule was deleted", l.Limits.Health)
	case !began:
		return wrong("Talos did not answer within %s after the rule was added", l.Limits.Health)
	}
	return holds("Talos answered only while the group had the rule")
}

// followsRule adds or deletes this machine's rule, and reports whether new connections then work or fail accordingly.
func (l *lab) followsRule(ctx context.Context, m *machine, present bool) (bool, error) {
	trials := scaleway.CallerTrials{Cloud: l.public.Cloud}
	if err := trials.TryAdminRules(ctx, l.public.node(Instance).Pool, present); err != nil {
		return false, err
	}

	answers := func(ctx context.Context) bool {
		_, err := m.Unconfigured.Hardware(ctx)
		return !errors.Is(err, reach.ErrSilent)
	}
	err := l.retry(ctx, l.Limits.Health, func() error {
		if staysSilent(ctx, l.Limits.Pause, answers) == present {
			return errors.New("the change is not in force")
		}
		return nil
	})
	return err == nil, context.Cause(ctx)
}
