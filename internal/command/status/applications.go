package status

import (
	"context"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

const (
	rootApplication = estate.ArgoCDName + "/root"

	subjectApplications = "the Applications"
	subjectPaused       = "the Applications that a restore has paused"
	subjectApplication  = "the Application " // the Application's ID follows
)

// Applications is the verdict on the Applications of Argo CD.
type Applications struct {
	Problems []problem.Problem
	Notes    []string
	Unsure   []string // subjects that have no problem now, but are not known to be fixed
}

// ReadApplications lists the Applications of a cluster.
func ReadApplications(ctx context.Context, connect func() (*kube.Client, error)) ([]argocd.Application, error) {
	return withAPI(ctx, connect, argocd.ReadTree)
}

// JudgeApplications finds the problems of the Applications. Without gitops in the file, Argo CD is not part of the
// estate, so only a pause by bastide is a problem, and any other trouble is a note.
func JudgeApplications(e *estate.Estate, all []argocd.Application, now time.Time) (out Applications) {
	var paused []string
	for _, a := range all {
		if a.PausedByRestore() {
			paused = append(paused, a.Title())
		}
	}

	if len(paused) > 0 {
		out.Problems = append(out.Problems, problem.Problem{Cause: problem.ApplicationsPaused, Subject: subjectPaused,
			What: "a restore has paused these Argo CD Applications: " + strings.Join(paused, ", "),
			Advice: advice.Sayf("update git to match what was restored, and run `%s`",
				advice.Bastide("gitops", "resume", advice.Env))})
	}

	for _, a := range all {
		trouble := a.Trouble(now)
		switch {
		case e.GitOps == nil:
			if !trouble.IsZero() {
				out.Notes = append(out.Notes, trouble.Sentence)
			}
		case trouble.IsZero():
			out.note(a, now)
		case a.ID() == rootApplication:
			out.Problems = slices.Insert(out.Problems, 0, applicationProblem(a, trouble, paused))
		default:
			out.Problems = append(out.Problems, applicationProblem(a, trouble, paused))
		}
	}
	return out
}

func applicationProblem(a argocd.Application, trouble argocd.Trouble, paused []string) problem.Problem {
	p := problem.Problem{Cause: problem.ApplicationStuck, Subject: subjectApplication + a.ID(), What: trouble.Sentence,
		Advice: a.Cure(trouble)}
	if trouble.Kind == argocd.Degraded {
		p.Cause = problem.ApplicationDegraded
	} else if a.ID() == rootApplication {
		p.Cause = problem.GitOpsStopped
	}

	if trouble.Kind == argocd.GaveUp && len(paused) > 0 { // its sync may apply a paused Application as git has it
		p.Advice = advice.Sayf("resume syncing with `%s`, then run status again",
			advice.Bastide("gitops", "resume", advice.Env))
	}
	return p
}

// note records the notes and doubts about an Application that has no trouble.
func (out *Applications) note(a argocd.Application, now time.Time) {
	doubt := a.Doubt(now)
	if doubt != "" {
		out.Notes = append(out.Notes, doubt)
	}
	if doubt != "" || a.Syncing() {
		out.Unsure = append(out.Unsure, subjectApplication+a.ID())
	}

	skipped := a.Annotations["argocd.argoproj.io/skip-reconcile"] == "true"
	pausedByUser := !a.PausedByRestore() && (skipped || !a.Automated())
	if a.ID() == rootApplication && pausedByUser {
		out.Notes = append(out.Notes, subjectApplication+a.ID()+" is paused, so it applies no commit until you resume it")
	}
}

// takeApplications records the verdict on a reading. A failed reading resolves no alert.
func (st *Status) takeApplications(all []argocd.Application, err error, now time.Time) {
	if err == nil {
		st.Applications = JudgeApplications(st.Survey.Estate, all, now)
		return
	}

	f := newFinding(rankRest, problem.ApplicationsUnread, subjectApplications,
		"could not check the Argo CD Applications: "+err.Error()).readAgain()
	switch {
	case st.Survey.Estate.GitOps != nil:
		st.failReported(err, applicationsProbe.Hides...)
		st.Applications.Problems = []problem.Problem{f.Problem}
	case apierrors.IsForbidden(err): // Kubernetes also refuses the list of a kind that it does not have
		st.Gaps.DoubtCauses(applicationsProbe.Hides...)
		st.Applications.Notes = []string{f.What}
	default:
		st.Fail(applicationsProbe, err)
	}
}

// applications adds the problems of the Applications. While a restore is unfinished, it gives no advice that would make
// Argo CD sync.
func (j *judge) applications() {
	j.out.Pending = append(j.out.Pending, j.Applications.Notes...)
	j.out.Gaps.DoubtSubjects(j.Applications.Unsure...)

	restoring := len(j.Restores.Unfinished()) > 0
	for _, p := range j.Applications.Problems {
		f := ranked(rankRest, p)
		if restoring {
			f.advise(solveFirst)
		}
		if p.Cause == problem.ApplicationsPaused { // fixing another problem does not end the pause
			j.add(f)
		} else {
			j.add(f, j.stopped, j.noWorker)
		}
	}
}
