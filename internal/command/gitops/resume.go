package gitops

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"bastide/internal/kube/argocd"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
)

// resumer ends the pause that a restore has left.
type resumer struct {
	env     operation.Env
	argo    argocd.Switch
	first   argocd.Resumption
	resumed argocd.Tree
}

// Resume returns the Applications that sync again. It waits for each answer of Argo CD until limit.
func Resume(ctx context.Context, e operation.Env, limit time.Duration) ([]string, error) {
	v, err := e.LocateAndConnect(ctx)
	if err != nil {
		return nil, err
	}
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	r := &resumer{env: e, argo: argocd.Switch{API: api, Wait: limit, NoRefresh: operation.IsDryRun(ctx)}}
	if r.argo.NoRefresh {
		e.Notice("a dry run uses Argo CD's last comparison, which may be older than your newest commit")
	}
	if err = operation.Run(ctx, e, e.User, r.look, r.propose); err == nil {
		err = r.readBack(ctx)
	}
	return append([]string{}, r.resumed.Names()...), err
}

// readBack fails if a parent has switched its child on, as git says, and that child prunes a restored claim.
func (r *resumer) readBack(ctx context.Context) error {
	found, err := r.first.Unjudged(ctx, r.resumed)
	if err != nil {
		return outcome.Unproven(err)
	}
	for _, o := range found {
		if o.Claim != nil {
			return outcome.Fail("git has switched "+o.Title()+" on, which prunes the restored claim "+o.Claim.GetName(),
				"its manifest sets automated.enabled", advice.Sayf("put the claim back into git, and then follow `%s`; "+
					"its volume is retained", advice.Bastide("status", advice.Env)))
		}
	}
	return nil
}

func (r *resumer) look(ctx context.Context) (argocd.Resumption, error) {
	defer activity.Begin(ctx, "waiting for Argo CD to compare the cluster with git")()
	seen, err := r.argo.Look(ctx)
	if err != nil {
		return seen, cmp.Or[error](ctx.Err(), outcome.CannotTell("could not refresh the Applications of Argo CD", "",
			advice.Sayf("this needs a cluster that works, so run `%s`", advice.Bastide("status", advice.Env))).Because(err))
	}
	if r.first.API == nil {
		r.first = seen
	}
	return seen, nil
}

func (r *resumer) propose(ctx context.Context, seen argocd.Resumption) (*operation.Proposal, error) {
	if len(seen.Paused) == 0 {
		return nil, nil
	}
	if err := cmp.Or(r.refuseUnfinished(ctx), refusal(seen)); err != nil {
		return nil, err
	}
	return &operation.Proposal{Title: "resume Argo CD", OtherWork: true, More: true, Preface: describeResumption(seen),
		Question: "Let them sync again?",
		Apply: func(ctx context.Context, _ operation.Report) error {
			r.env.MarkChanged()
			done, err := seen.ResumeNext(ctx)
			if err != nil || len(done) == 0 {
				return outcome.Fail("not all Applications were resumed", "", "run the command again: it continues").Because(err)
			}
			for _, claim := range seen.ToRetain() {
				r.env.Warn([]string{"the volume of " + claim.GetNamespace() + "/" + claim.GetName() + " now has the reclaim " +
					"policy Retain, because a parent may still change or delete its Application"})
			}
			r.env.Notice("resumed " + strings.Join(done.Names(), ", "))
			r.resumed = append(r.resumed, done...)
			return nil
		}}, nil
}

// refuseUnfinished keeps Argo CD from creating an empty claim where a restore has not got to it yet.
func (r *resumer) refuseUnfinished(ctx context.Context) error {
	record, err := r.env.Restores(ctx)
	if err != nil {
		return err
	}
	if entry := record.BlockingSync(); entry.Exists() {
		return outcome.Refuse("Argo CD stays paused", "the restore of "+entry.Name()+" is unfinished",
			advice.Sayf("first finish it with `%s`", entry.Resume()))
	}
	return nil
}

// refusal is nil without obstacles.
func refusal(seen argocd.Resumption) error {
	what := "these Applications stay paused: " + strings.Join(seen.Paused.Names(), ", ")
	var unknown, pruned, changes []string
	for _, o := range seen.Obstacles() {
		if o.Unknown != "" {
			unknown = append(unknown, o.Title()+": "+o.Unknown)
			continue
		}
		pruned = append(pruned, fmt.Sprintf("the Application %s would prune the restored claim %s/%s", o.AtCommit(),
			o.Claim.GetNamespace(), o.Claim.GetName()))
		changes = append(changes, fmt.Sprintf("put the %s %s back into %s", o.Lacking.Kind,
			path.Join(o.Lacking.Namespace, o.Lacking.Name), o.Origin()))
	}
	switch {
	case len(unknown) > 0:
		for _, line := range slices.Compact(pruned) {
			unknown = append(unknown, "by its last comparison with git, "+line)
		}
		return outcome.CannotTell(what, strings.Join(unknown, "\n"),
			advice.Sayf("correct that, and run the command again; `%s` shows whether Argo CD runs",
				advice.Kubectl("get", "pods", "--all-namespaces", "--selector", "app.kubernetes.io/part-of=argocd")))
	case len(pruned) > 0:
		return outcome.Refuse(what, strings.Join(slices.Compact(pruned), "\n"),
			"in git, "+strings.Join(slices.Compact(slices.Sorted(slices.Values(changes))), ", and ")+
				"; push that, and run the command again. If you have corrected the Application itself and this goes on, "+
				"correct it in the cluster too. To keep an object that git lacks, give it the annotation "+argocd.SyncOptions+
				"=Prune=false; if you no longer want the claim, delete it yourself")
	}
	return nil
}

func describeResumption(seen argocd.Resumption) string {
	lines := []string{"A restore has paused these Applications of Argo CD:"}
	for _, a := range seen.Paused {
		lines = append(lines, "  "+a.AtCommit()+describeSync(seen, a))
	}
	return strings.Join(lines, "\n")
}

// describeSync says what the next sync of an Application does.
func describeSync(seen argocd.Resumption, a argocd.Application) (text string) {
	if seen.Outdated(a) {
		return " gets another version from its parent, and is judged then"
	}
	switch a.Status.Sync.Status {
	case "Synced":
		return " is in sync"
	case "Unknown":
		return " cannot be compared with git"
	}
	for _, r := range a.Status.Resources {
		name := r.Kind + " " + path.Join(r.Namespace, r.Name)
		switch {
		case r.Hook, seen.ForbidsPruning(r):
		case r.RequiresPruning && a.Prunes():
			text += "\n    may delete " + name
		case !r.RequiresPruning && r.Status == "OutOfSync":
			text += "\n    applies " + name
		}
	}
	return text
}
