package maintain

import (
	"context"
	"slices"
	"strings"
	"time"

	"bastide/internal/operation"
	"bastide/internal/operation/maintain/round"
	"bastide/internal/operation/upgrade"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
	"bastide/internal/ui"
)

// lag is how far the nodes are from the file's versions.
func lag(r *round.Round) talos.Lag {
	if v := r.Status.Survey; v.Cluster != nil && v.NoAccess == nil && v.WrongCluster == nil {
		return v.Cluster.Lag()
	}
	return talos.Lag{}
}

// withoutUpgrade leaves out the problems which only say that an upgrade waits for its window.
func withoutUpgrade(r *round.Round) []ui.Problem {
	if r.May.Window == nil || !lag(r).Any() || len(upgrade.Besides(r.Status.Survey)) > 0 {
		return r.Seen.Causes
	}
	actions := r.Status.Survey.Plan().Actions
	return slices.DeleteFunc(slices.Clone(r.Seen.Causes), func(p ui.Problem) bool {
		return slices.ContainsFunc(actions, func(a plan.Action) bool { return a.Step.ID == p.Subject && upgrade.OfVersions(a) }) ||
			slices.ContainsFunc(r.Status.Checks, func(c talos.Check) bool {
				return c.Node+": "+c.Name == p.Subject && c.Want == "v"+r.Estate.Kubernetes.Version && config.Earlier(c.Have, c.Want)
			})
	})
}

// upgradeInWindow begins the upgrade that the file asks for. Once it has begun, it runs to its end.
func upgradeInWindow(ctx context.Context, r *round.Round) error {
	l := lag(r)
	if !l.Any() {
		return nil
	}
	var to []string
	if l.Talos {
		to = append(to, "Talos "+r.Estate.Talos.Version)
	}
	if l.Kubernetes {
		to = append(to, "Kubernetes "+r.Estate.Kubernetes.Version)
	}
	what, name := "upgrade to "+strings.Join(to, " and "), "the upgrade to "+strings.Join(to, " and ")
	if len(to) == 0 {
		what, name = "finish the last upgrade", "the rest of the last upgrade"
	}
	why := holdsUp(r, upgrade.Besides(r.Status.Survey))
	if why == "" && r.Admin { // a rollback leaves the file as it is, and a round must not undo it
		back, err := r.Status.Survey.Cluster.RolledBack(ctx)
		if err != nil {
			return err
		}
		if len(back) > 0 {
			why = "needs a person, because " + strings.Join(back, ", ") + " went back to the older Talos"
		}
	}
	if why == "" {
		_, err := r.Act(ctx, what, patiently(r, 3*time.Minute, carryOut))
		return err
	}
	r.Tell(round.Advise(ui.Problem{Cause: causeUpgradeWaits, Subject: "the upgrade", Text: name + " " + why}, "to upgrade now, run `bastide upgrade "+r.Path()+"`"))
	return nil
}

// holdsUp says why no upgrade may begin now; empty if one may.
func holdsUp(r *round.Round, besides []string) string {
	switch w := r.May.Window; {
	case w == nil:
		return "needs a person, because the file has no maintenance.window"
	case len(besides) > 0:
		return "needs a person, because the plan also has " + strings.Join(besides, "; ")
	case !w.Open(r.Now):
		return "waits for the window, which opens on " + w.Next(r.Now).Format("Mon 2006-01-02 15:04 MST")
	case len(r.Seen.Causes) > 0 || len(r.Problems) > 0:
		return "waits until the estate is healthy"
	}
	return ""
}

func carryOut(ctx context.Context, s operation.Env) error {
	result, err := upgrade.Run(ctx, s, upgrade.Options{OnlyVersions: true})
	switch failed := result.Failed(); {
	case err != nil:
		return err
	case len(failed) > 0:
		return outcome.Fail("checks failed after the upgrade", failed[0].Node+": "+failed[0].Name+": have "+failed[0].Have+", want "+failed[0].Want,
			"run `bastide status "+s.Path()+"`")
	case !s.Wrote():
		return round.ErrNothing
	}
	return nil
}
