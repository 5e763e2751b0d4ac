package cli

import (
	"context"
	"os"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/session/caller"
	"bastide/internal/sim"
)

// checkCaller refuses a wrong address before a command begins. A command that only reads asks admin.addressUrl later,
// if it needs the nodes.
func checkCaller(ctx context.Context, a *app, s *session.Session) error {
	if err := takeSimulatedAddress(ctx); err != nil {
		return err
	}

	readsAdmin := s.Config().Need != estate.Place
	if a.ownAddress != "" && readsAdmin && !s.Estate.Admin.AdmitCaller {
		return outcome.Refuse("--"+caller.Flag+" has no effect", "the file does not set admin.admitCaller",
			"set that, or leave out the flag")
	}

	given := caller.Sources{Flag: a.ownAddress}
	if s.Estate.Admin.AdmitCaller {
		given.Variable = s.Getenv(caller.Variable)
	}
	if _, err := given.Find(ctx); err != nil || !s.Config().Writes {
		return err
	}

	_, err := s.CallerAddress(ctx)
	return err
}

// takeSimulatedAddress tells a simulated region which address this command has.
func takeSimulatedAddress(ctx context.Context) error {
	if err := sim.TakeClientAddress(ctx, os.Getenv); err != nil {
		return outcome.Refuse("cannot use "+sim.ClientVariable, err.Error(), "unset it, or correct it")
	}
	return nil
}

// sweepCallers removes the addresses that commands have admitted, for door --sweep.
func sweepCallers(ctx context.Context, a *app, s operation.Env) error {
	removed, err := s.Sweep(ctx)
	if err != nil {
		return err
	}

	if len(removed) == 0 {
		a.ui.Notice("no caller's address was admitted")
		return nil
	}
	a.ui.Notice("removed " + session.JoinAddresses(removed) + "; a command that still runs adds its address again")
	return nil
}
