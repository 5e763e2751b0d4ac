package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// SweepCommand removes the addresses that killed commands have left admitted.
func SweepCommand() advice.Command { return advice.Bastide("door", advice.Env, "--sweep") }

// Sweep shuts the way to the nodes for all callers, and returns the addresses that it removed. Commands that still
// run add theirs again. It needs no address itself.
func (s *Session) Sweep(ctx context.Context) ([]netip.Addr, error) {
	if !s.Estate.Admin.AdmitCaller {
		return nil, outcome.Refuse("there is nothing to sweep", "the file does not set admin.admitCaller",
			"leave out --sweep")
	}
	if err := s.checkMayOpen(ctx); err != nil {
		return nil, err
	}
	if s.lockedByAnother(ctx) {
		return nil, outcome.Refuse("nothing was done", "another run holds the lock, and needs the way to the nodes",
			"run the command again when that run has ended")
	}

	cloud, err := s.wayCloud(ctx, s.Estate)
	if err != nil {
		return nil, err
	}
	removed, err := scaleway.NewCallers(cloud).Remove(ctx, func(netip.Addr) bool { return true })
	if err == nil || errors.Is(err, scaleway.ErrUnsynced) {
		err = cmp.Or(scaleway.NewSwitch(cloud).Shut(ctx), err)
	}
	if errors.Is(err, scaleway.ErrUnsynced) && !errors.Is(err, context.Canceled) {
		why, do := outcome.Explain(err)
		return nil, outcome.Fail(scaleway.ErrUnsynced.Error(), why, do).Because(err)
	}
	if err != nil {
		return nil, cloud.Failed("cannot remove the callers' addresses", err)
	}
	return removed, nil
}

// sweepOthers removes the addresses of all other callers, for a run that has just taken the lock. That needs no
// leases, because commands that still run add theirs again.
func (s *Session) sweepOthers(ctx context.Context) {
	if !s.Estate.Admin.AdmitCaller || !s.opensOnDemand(s.Estate) {
		return
	}

	if err := s.removeOthers(ctx); err != nil {
		s.Held().unswept.Store(true)
		s.Notice("cannot remove the addresses that other commands have admitted: " + err.Error())
	}
}

// removeOthers removes all callers' addresses but the command's own, and says which.
func (s *Session) removeOthers(ctx context.Context) error {
	cloud, err := s.wayCloud(ctx, s.Estate)
	if err != nil {
		return err
	}

	own := s.knownAddress()
	removed, err := scaleway.NewCallers(cloud).Remove(ctx, func(a netip.Addr) bool { return a != own })
	if err == nil && len(removed) > 0 {
		s.Notice("removed " + JoinAddresses(removed) + ", which other commands had admitted")
	}
	return err
}

// OtherCallers returns a note about the addresses of other commands in an inventory, or nothing if there are none.
func (s *Session) OtherCallers(inv *scaleway.Inventory) []string {
	others := slices.DeleteFunc(slices.Clone(inv.Admitted), func(r netip.Prefix) bool {
		return !r.IsSingleIP() || r.Addr() == s.knownAddress() || s.Estate.Admin.InRanges(r.Addr())
	})
	return AdmittedNote(others)
}

// AdmittedNote says how to remove entries that killed commands might have left. It returns nothing without entries.
func AdmittedNote(entries []netip.Prefix) []string {
	if len(entries) == 0 {
		return nil
	}
	return []string{advice.Sayf("the way to the nodes is open to %s; if no command runs there, shut it with `%s`",
		JoinAddresses(entries), SweepCommand()).Text}
}

// checkSwept returns an error if an action creates a public server while other callers might still be admitted. It
// repeats a failed sweep first, because the run may have deleted the server's predecessor by now.
func (s *Session) checkSwept(ctx context.Context, a plan.Action) error {
	createsServer := a.Step.Kind == blueprint.KindServer && a.Op == plan.Create
	h := s.Held()
	if !createsServer || !s.Estate.Public() || h == nil || !h.unswept.Load() {
		return nil
	}

	if err := s.removeOthers(ctx); err != nil {
		return outcome.Fail("the server "+a.Step.Name+" was not created",
			"an address that another command has admitted could configure the new node, "+
				"and removing those addresses failed: "+err.Error(),
			"run the command again when that is fixed")
	}
	h.unswept.Store(false)
	return nil
}

// JoinAddresses lists addresses or ranges in a sentence.
func JoinAddresses[A fmt.Stringer](addresses []A) string {
	texts := make([]string, len(addresses))
	for i, a := range addresses {
		texts[i] = a.String()
	}
	return strings.Join(texts, ", ")
}
