package maintain

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/command/upgrade"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
)

// lag is how far the nodes are from the file's versions.
func lag(r *round.Round) talos.Lag {
	if v := r.Status.Survey; v.Cluster != nil && v.NoAccess == nil && v.WrongCluster == nil {
		l := v.Cluster.Lag()
		l.Kubernetes = l.Kubernetes || v.UpgradeWaits()
		return l
	}
	return talos.Lag{}
}

// withoutUpgrade leaves out the problems which only say that an upgrade waits for its window.
func withoutUpgrade(r *round.Round) []problem.Problem {
	if r.May.Window == nil || !lag(r).Any() || len(upgrade.Besides(r.Status.Survey)) > 0 {
		return r.Seen.Causes
	}
	actions := r.Status.Survey.Plan().Actions
	return slices.DeleteFunc(slices.Clone(r.Seen.Causes), func(p problem.Problem) bool {
		return slices.ContainsFunc(actions, func(a plan.Action) bool {
			return a.Step.ID == p.Subject && upgrade.OfVersions(a)
		}) ||
			slices.ContainsFunc(r.Status.Checks, func(c talos.Check) bool {
				return c.Node+": "+c.Name == p.Subject && c.Want == "v"+r.Estate.Kubernetes.Version &&
					config.Earlier(c.Have, c.Want)
			})
	})
}

// upgradeInWindow begins the upgrade that the file asks for. Once it has begun, it runs to its end.
// It is tried once per window, because a stuck drain would otherwise evict the same pods in every round. Broken
// applications do not block it, so that a bad commit of one cannot delay fixes for the nodes.
func upgradeInWindow(ctx context.Context, r *round.Round) error {
	if slices.ContainsFunc(r.Status.Nodes, func(n talos.NodeStatus) bool { return n.Version == "" }) &&
		!r.Status.Survey.WithoutTalos() {
		r.Unsure() // the node that does not answer may be the one that is behind
	}
	l := lag(r)
	if !l.Any() {
		return nil
	}
	u := dueUpgrade{Round: r, lag: l, besides: upgrade.Besides(r.Status.Survey),
		rolledBack: r.Status.Survey.Cluster.RolledBack, carryOut: withPatience(r, 3*time.Minute, carryOut)}
	return u.tryOrReport(ctx)
}

// dueUpgrade is an upgrade that the file asks for, during one round.
type dueUpgrade struct {
	*round.Round
	lag        talos.Lag
	besides    []string // what else the plan has
	rolledBack func(context.Context) ([]string, error)
	carryOut   func(context.Context) error

	history upgradeHistory
}

// words name the upgrade as a piece of work, and as the subject of a sentence.
func (u *dueUpgrade) words() (work, name string) {
	var to []string
	if u.lag.Talos {
		to = append(to, "Talos "+u.Estate.Talos.Version)
	}
	if u.lag.Kubernetes {
		to = append(to, "Kubernetes "+u.Estate.Kubernetes.Version)
	}
	if len(to) == 0 {
		return "finish the last upgrade", "the rest of the last upgrade"
	}
	work = "upgrade to " + strings.Join(to, " and ")
	return work, "the " + work
}

// tryOrReport tries the upgrade if it may begin now. Otherwise it says why not, and whether that is a problem.
func (u *dueUpgrade) tryOrReport(ctx context.Context) (err error) {
	if u.history, err = recallUpgrade(ctx, u.Round); err != nil {
		return err
	}
	why, err := u.whyNot(ctx)
	if err != nil {
		return err
	}
	if why == "" {
		work, _ := u.words()
		if _, err := u.Act(ctx, round.ChangeNodes, work, u.try); err != nil || u.Stale {
			return err // the next reading says what is left
		}
	}
	u.report(why)
	return nil
}

// whyNot is empty if the upgrade may begin now.
func (u *dueUpgrade) whyNot(ctx context.Context) (string, error) {
	if why := upgradeObstacle(u.Round, u.besides); why != "" {
		return why, nil
	}
	if opened := u.May.Window.Next(u.Now); !u.history.Tried.Before(opened) {
		next := u.May.Window.Next(closing(*u.May.Window, opened))
		return "is tried once in each window, and the next one opens on " + next.Format(windowTime), nil
	}
	if u.Pod() != nil {
		return "is due, and maintain in the cluster does not upgrade", nil
	}
	if !u.Can(round.ChangeNodes) {
		return "", nil
	}
	back, err := u.rolledBack(ctx) // a rollback leaves the file as it is, and a round must not undo it
	if err != nil || len(back) == 0 {
		return "", err
	}
	return "needs a person, because " + strings.Join(back, ", ") + " went back to the older Talos", nil
}

// try notes the attempt before it begins, so that one that is killed counts too.
func (u *dueUpgrade) try(ctx context.Context) error {
	attempt := upgradeHistory{Due: u.history.Due, Tried: u.Now, Revision: u.history.Revision + 1}
	if err := attempt.write(ctx, u.Round); err != nil {
		return err
	}
	err := u.carryOut(ctx)
	result := attempt
	switch {
	case errors.Is(err, store.ErrBusy): // it has not begun
		result = u.history
	case err == nil || errors.Is(err, round.ErrNothing):
		result.Tried = time.Time{}
	default:
		result.Failed = true
	}
	result.Revision = attempt.Revision + 1
	if unwritten := result.write(context.WithoutCancel(ctx), u.Round); unwritten != nil {
		u.Note(unwritten.Error())
	}
	return err
}

const windowTime = "Mon 2006-01-02 15:04 MST"

// upgradeObstacle says why no upgrade may begin now; empty if one may.
func upgradeObstacle(r *round.Round, besides []string) string {
	switch w := r.May.Window; {
	case estate.UnknownVersion(r.Estate) != "":
		return "needs a person, because this bastide does not know " + estate.UnknownVersion(r.Estate)
	case w == nil:
		return "needs a person, because the file has no maintenance.window"
	case len(besides) > 0:
		return "needs a person, because the plan also has " + strings.Join(besides, "; ")
	case !w.Open(r.Now):
		return "waits for the window, which opens on " + w.Next(r.Now).Format(windowTime)
	case r.Working:
		return "waits for the backup that is running"
	case r.Status != nil && len(r.Status.UnusedProducts) > 0: // it would fail, and use up the window's one attempt
		return "waits until all of Scaleway's products answer"
	case slices.ContainsFunc(ofCluster(r), blocksUpgrades) || len(r.Problems) > 0:
		return "waits until the estate is healthy"
	case slices.ContainsFunc(r.Seen.Gaps.Failures(), hidesObstacle):
		return "waits until the estate can be checked"
	}
	return ""
}

// ofCluster returns the problems of a round without those of external hosts, tenants and broken applications.
func ofCluster(r *round.Round) []problem.Problem {
	all := withoutTenants(r, withoutExternalHosts(r))
	if len(all) == 0 || r.Status == nil || r.Status.Survey == nil || r.Status.Survey.Graph == nil {
		return all
	}

	broken := r.Status.Survey.StepsOfBrokenApplications()
	return slices.DeleteFunc(all, func(p problem.Problem) bool { return slices.Contains(broken, p.Subject) })
}

// blocksUpgrades is false for the problems of Argo CD, so that a bad commit does not keep the nodes from their fixes.
// Neither does the maintenance pod, a dead site, a full claim or the bucket's policy.
func blocksUpgrades(p problem.Problem) bool {
	return p.Cause.Entry().Topic != problem.OfArgoCD && p.Cause != problem.PodLate && p.Cause != problem.PodFailing &&
		p.Cause != problem.ReadingFailed && p.Cause != problem.SafeguardMissing && !status.OfApplication(p)
}

// hidesObstacle reports whether a failed reading might have found a problem that holds up upgrades.
func hidesObstacle(gap problem.Gap) bool {
	return slices.ContainsFunc(gap.Causes, func(c problem.Cause) bool {
		return blocksUpgrades(problem.Problem{Cause: c})
	})
}

// withoutExternalHosts leaves out the problems of hosts whose DNS somebody else controls.
func withoutExternalHosts(r *round.Round) []problem.Problem {
	return slices.DeleteFunc(slices.Clone(r.Seen.Causes), func(p problem.Problem) bool {
		return slices.ContainsFunc(r.Estate.Edge.Hosts, func(h estate.EdgeHost) bool {
			return h.External && (p.Subject == h.Name || p.Subject == status.SubjectCertificate+h.Name)
		})
	})
}

func carryOut(ctx context.Context, s operation.Env) error {
	result, err := upgrade.Run(ctx, s, upgrade.Options{OnlyVersions: true})
	switch failed := result.Failed(); {
	case err != nil:
		return err
	case len(failed) > 0:
		return outcome.Fail("checks failed after the upgrade",
			failed[0].Node+": "+failed[0].Name+": have "+failed[0].Have+", want "+failed[0].Want,
			advice.Sayf("run `%s`", advice.Bastide("status", advice.Env)))
	case !s.Wrote():
		return round.ErrNothing
	}
	return nil
}

// withoutTenants leaves out what tenants can cause, so that none can stop upgrades: a deleted claim, or a schema whose
// dump does not load.
func withoutTenants(r *round.Round, all []problem.Problem) []problem.Problem {
	tenants := r.Estate.Tenants
	if tenants == nil {
		return all
	}

	inDumps := r.Estate.DumpsDatabases() && slices.ContainsFunc(tenants.Names(), func(name string) bool {
		return tenants.Of(name).Allows(estate.ToDatabase)
	})
	return slices.DeleteFunc(all, func(p problem.Problem) bool {
		ofCheck := p.Cause == problem.BackupCheckFailed || p.Cause == problem.BackupCheckLate
		return p.ByTenant || (ofCheck && inDumps)
	})
}
