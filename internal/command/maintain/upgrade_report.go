package maintain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
)

// forBeginning is how long the round that tries an upgrade may take until the lock says so.
const forBeginning = 10 * time.Minute

// report says that the upgrade is not done. why is empty if only this round cannot begin it.
func (u *dueUpgrade) report(why string) {
	_, name := u.words()
	tried := u.history.Tried
	if u.Excuse.Upgrades() || (!u.history.Failed && u.Now.Sub(tried) < forBeginning) {
		u.Note(name + " is under way in another run")
		u.Unsure()
		return
	}
	p := problem.Problem{
		Subject: "the upgrade", Advice: advice.Sayf("to upgrade now, run `%s`", talos.UpgradeCommand(u.Estate)),
	}
	switch mixed := mixedVersions(u.Round); {
	case !tried.IsZero(): // the alert of the round that tried it stays open
		p.Cause = problem.TaskFailed
		p.Subject = subjectOfTask(u.Task)
		p.What = name + " was tried on " + tried.UTC().Format(windowTime) + ", and is not done"
	case mixed != "":
		p.Cause, p.What = problem.UpgradeUnfinished, name+" is half done: "+mixed
	case !u.lag.Talos && !u.lag.Kubernetes:
		p.Cause, p.What = problem.UpgradeUnfinished, name+" is not done"
	case u.history.missed(u.May.Window, u.Now):
		p.Cause = problem.UpgradeMissed
		p.What = name + " has missed its window of " + u.May.Window.Next(u.history.Due).Format(windowTime)
	case why != "":
		p.Cause, p.What = problem.UpgradeWaiting, name+" "+why
		u.Tell(p)
		return
	default:
		return
	}
	if why != "" {
		p.What += "; it " + why
	}
	u.Report(p)
}

// mixedVersions is empty unless a part of the cluster runs a version of the file, and another part an earlier one.
func mixedVersions(r *round.Round) string {
	systems, kubelets := map[string]string{}, map[string]string{}
	for _, n := range r.Status.Nodes {
		systems[n.Name] = n.Version
	}
	for _, n := range r.Status.Kubernetes {
		kubelets[n.Name] = n.KubeletVersion
	}
	kubelets["the API server"] = r.Status.Version
	behind := func(program, want string, runs map[string]string) string {
		var earlier []string
		reached := false
		for name, version := range runs {
			reached = reached || version == want
			if version != "" && config.Earlier(version, want) && !slices.Contains(r.Estate.Frozen, name) {
				earlier = append(earlier, name)
			}
		}
		if !reached || len(earlier) == 0 {
			return ""
		}
		slices.Sort(earlier)
		return "an earlier " + program + " still runs on " + strings.Join(earlier, ", ")
	}
	return cmp.Or(behind("Talos", r.Estate.Talos.Version, systems),
		behind("Kubernetes", "v"+r.Estate.Kubernetes.Version, kubelets))
}
