package wizard

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/preflight"
	"bastide/internal/scaleway"
	"bastide/internal/ui"
)

func (w *wizard) controlPlaneTypes(ctx context.Context) []ui.Choice {
	_, given := w.Given["worker-type"]
	return w.types(ctx, controlPlaneTypes, func(a *answers) *string { return &a.ControlPlaneType }, given)
}

func (w *wizard) workerTypes(ctx context.Context) []ui.Choice {
	return w.types(ctx, workerTypes, func(a *answers) *string { return &a.WorkerType }, true)
}

// allowance is what the chosen project may have. If that cannot be read, it is what a new account may have.
func (w *wizard) allowance(ctx context.Context) preflight.Account {
	place := w.Project + " " + w.Zone
	a, read := w.quotas[place]
	if read || w.Project == later || w.noQuotas {
		return a
	}
	w.read(ctx, "your quotas, with those of a new account", func(ctx context.Context, c *scaleway.Cloud) (err error) {
		if a.Quotas, err = c.Offers().Quotas(ctx); err == nil {
			a.Existing, err = c.CountedServers(ctx)
		}
		return err
	})
	w.noQuotas = len(a.Quotas) == 0
	w.quotas = map[string]preflight.Account{place: a}
	return a
}

// affordable returns the Instance types that fit the account's quotas if they are the answer in field. It counts the
// workers too if workers is true, which is only right once their type is chosen.
func (w *wizard) affordable(ctx context.Context, names []string, field func(*answers) *string, workers bool) []string {
	a := w.allowance(ctx)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		with := w.answers
		*field(&with) = name
		_, e, err := with.file()
		return err != nil || len(a.Fits(slices.DeleteFunc(e.Nodes(), func(n estate.Node) bool {
			return n.Type != name || (!workers && n.Role != estate.RoleControlPlane)
		}))) > 0
	})
}
