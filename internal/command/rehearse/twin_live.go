package rehearse

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/backup"
	"bastide/internal/command/history"
	"bastide/internal/outcome"
	"bastide/internal/secretref"
	"bastide/internal/session"
	"bastide/internal/session/values"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
	"bastide/internal/ui"
)

// oldSnapshot is the age from which a twin warns.
const oldSnapshot = 24 * time.Hour

// These begin the titles of plans in journals, so they are part of a stored format.
const (
	upTitle      = "up "
	upgradeTitle = "upgrade "
	restoreTitle = "restore "
)

// appliesFile says that a step belongs to a plan of up or upgrade.
func appliesFile(step history.Step) bool {
	return strings.HasPrefix(step.Plan, upTitle) || strings.HasPrefix(step.Plan, upgradeTitle)
}

func ranFile(r history.Run) bool { return slices.ContainsFunc(r.Steps, appliesFile) }

// readHistory reads the runs since the snapshot, and goes further back for the last up or upgrade.
func (t *twinRun) readHistory(ctx context.Context, s *session.Session) ([]history.Run, error) {
	const mostRuns = 1000
	runs, err := history.Read(ctx, s, history.Query{Since: t.drill.snapshot.Taken.Add(-oldSnapshot)})
	if err != nil || slices.ContainsFunc(runs, ranFile) {
		return runs, err
	}
	return history.Read(ctx, s, history.Query{Max: len(runs) + mostRuns})
}

// checkHistory refuses a snapshot from before the last change, which would not fit the file that was applied.
func (t *twinRun) checkHistory(runs []history.Run) error {
	taken := t.drill.snapshot.Taken.Add(time.Second) // its time is in whole seconds
	last, _ := history.LastStarted(runs, func(_ history.Run, step history.Step) bool {
		return appliesFile(step) || step.Plan == restoreTitle+t.file.Name
	})
	if last.After(taken) {
		return outcome.Refuse("the snapshot "+t.drill.snapshot.ID+" is too old for a twin",
			"the estate was changed after it, at "+last.UTC().Format(time.RFC3339), backup.TakeOne)
	}
	if age := t.drill.age(); age > oldSnapshot {
		t.warn("recent deployments", fmt.Sprintf("the snapshot %s is %.0f hours old; if you have deployed since, %s",
			t.drill.snapshot.ID, age.Hours(), backup.TakeOne))
	}
	if i := slices.IndexFunc(runs, func(r history.Run) bool { return r.Unread != "" && r.Began.After(taken) }); i >= 0 {
		t.unjudged = append(t.unjudged, ui.NotChecked{What: "what the run " + runs[i].ID + " changed after the snapshot",
			Why: "its journal was not read: " + runs[i].Unread})
	}
	i := slices.IndexFunc(runs, ranFile)
	if i >= 0 && runs[i].Result != history.Done && t.Base == "" {
		t.unjudged = append(t.unjudged, ui.NotChecked{What: "the rest of the run " + runs[i].ID,
			Why: "it did not finish, and the twin begins as if it had; name the file that the cluster has with --base"})
	}
	return nil
}

// checkRemovedAPIs asks the real API servers, because those of the twin have seen none of the real clients.
func (t *twinRun) checkRemovedAPIs(ctx context.Context, s *session.Session) {
	const name = "removed-apis"
	version := "v" + t.after.Kubernetes.Version
	if !config.EarlierMinor("v"+t.before.Kubernetes.Version, version) || slices.Contains(t.SkipChecks, name) {
		return
	}
	used, err := t.removedAPIs(ctx, s, version)
	if err != nil {
		t.unjudged = append(t.unjudged, ui.NotChecked{What: "the check " + name,
			Why: "the real cluster could not be asked: " + err.Error()})
		return
	}
	t.live = append(t.live, ui.Check{Name: "real clients use no removed API", Passed: len(used) == 0,
		Detail: strings.Join(used, "; ")})
}

func (t *twinRun) removedAPIs(ctx context.Context, s *session.Session, version string) ([]string, error) {
	v, err := s.Resources(ctx, session.Request{Purpose: session.ForAddresses})
	if err == nil {
		err = s.Connect(ctx, v)
	}
	if err != nil {
		return nil, err
	}
	nodes := v.Cluster.Reach.ControlPlaneNodes() // the file may ask for more than there are
	return talos.RemovedAPIs(ctx, &v.Cluster.Reach, nodes[:min(len(nodes), t.before.ControlPlane.Count)], version)
}

// checkValues finds the secrets without which the real up would refuse. The twin has a throw-away value for each.
func (t *twinRun) checkValues(ctx context.Context, s *session.Session) {
	for _, u := range s.Values.Read(ctx, secretref.UsesOf(t.file).Names()) {
		if u.Missing && values.PasswordStep(t.file, u.Name) == "" {
			t.warn("the secret "+u.Name, u.What+", and the real up needs it; "+u.Do.Text)
		}
	}
}
