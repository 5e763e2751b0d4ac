// Package gitops gives add-ons to Argo CD, and takes them back.
package gitops

import (
	"context"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"bastide/internal/addons"
	"bastide/internal/addons/profile"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/secretref"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// transfer is an add-on that changes its owner, with what that changes in its objects.
type transfer struct {
	*addons.Gift

	changes plan.Plan
	live    plan.Live
}

// HandOver gives an add-on to Argo CD, when that has applied it. It waits for that until limit.
func HandOver(ctx context.Context, e operation.Env, name string, limit time.Duration) error {
	look := func(ctx context.Context) (*transfer, error) { return awaitArgoCD(ctx, e.Session, name, limit) }
	return operation.Run(ctx, e, e.User, look, func(_ context.Context, t *transfer) (*operation.Proposal, error) {
		return t.propose(e, "hand over "+name, "Let Argo CD manage it?", t.HandOver), nil
	})
}

// TakeBack makes it bastide's again.
func TakeBack(ctx context.Context, e operation.Env, name string) error {
	look := func(ctx context.Context) (*transfer, error) { return readOwner(ctx, e.Session, name, true) }
	return operation.Run(ctx, e, e.User, look, func(_ context.Context, t *transfer) (*operation.Proposal, error) {
		return t.propose(e, "take back "+name, "Take it back?", t.TakeBack), nil
	})
}

func (t *transfer) propose(
	e operation.Env, title, question string, change func(context.Context) error,
) *operation.Proposal {
	if t.Done {
		return nil
	}
	show := func() {
		if !t.changes.Empty() {
			e.User.ShowPlan(e.Estate, t.changes, nil)
			return
		}
		e.User.Notice("only the owner of " + t.Name + " changes; its objects stay as they are")
		for _, note := range t.changes.Notes {
			e.User.Notice(note)
		}
	}
	step := run.Func(func(ctx context.Context, a plan.Action, _ plan.Known) (plan.Observed, error) {
		return plan.Observed{Step: a.Step.ID, Status: "applied", Settled: true, Spec: a.Step.Spec}, change(ctx)
	})
	apply := func(ctx context.Context, report operation.Report) error {
		if t.changes.Empty() {
			return change(ctx)
		}
		return run.New(t.changes, t.live).Run(ctx, func(blueprint.Kind) run.Executor { return step }, report)
	}
	return &operation.Proposal{
		Title: title, Plan: t.changes, OtherWork: true, Question: question, Show: show, Apply: apply,
	}
}

// pollEvery is the time between two looks at what Argo CD has applied.
const pollEvery = 2 * time.Second

// readOwner reads how far an add-on is on its way to Argo CD, or back.
func readOwner(ctx context.Context, s *session.Session, name string, back bool) (*transfer, error) {
	v, err := s.SurveyCloud(ctx, session.Request{})
	if err != nil {
		return nil, err
	}
	if !v.Inventory.HasServers() {
		return nil, outcome.Refuse(s.Estate.Name+" has no cluster", "", advice.Sayf("run `%s` first", advice.Up()))
	}
	s.Values.Read(ctx, secretref.UsesOf(v.Estate).OfAddOn(name).Names()) // Gift refuses if it needs one that is unread
	if err := s.Connect(ctx, v); err != nil {
		return nil, err
	}
	g, err := v.AddOns.Gift(ctx, v.Live, name, back)
	if err != nil {
		return nil, err
	}
	return &transfer{g, g.Plan(v.Graph), v.Live}, nil
}

// awaitArgoCD waits until Argo CD applies every field of an add-on.
func awaitArgoCD(
	ctx context.Context, s *session.Session, name string, limit time.Duration,
) (g *transfer, err error) {
	if g, err = readOwner(ctx, s, name, false); err != nil || len(g.Missing) == 0 {
		return g, err
	}
	if limit > 0 {
		s.Notice(fmt.Sprintf("waiting for Argo CD to apply %d fields of %s, such as %s", len(g.Missing), name, g.Missing[0]))
		err = wait.PollUntilContextTimeout(ctx, pollEvery, limit, false, func(ctx context.Context) (bool, error) {
			next, err := readOwner(ctx, s, name, false)
			if err == nil {
				g = next
			}
			return err == nil && len(g.Missing) == 0, nil
		})
		if err == nil || ctx.Err() != nil {
			return g, ctx.Err()
		}
	}
	most := g.Missing[:min(len(g.Missing), 8)]
	return nil,
		outcome.Refuse(fmt.Sprintf("Argo CD does not apply %d fields of %s", len(g.Missing), name), strings.Join(most, "; "),
			advice.Sayf("commit what `%s` prints, and sync it with ServerSideApply=true; if git is right, "+
				"write the same into the file, and run `%s` first",
				advice.Bastide("render", "addons", advice.Env, name, "--without-secrets"), advice.Up()))
}

// ArgoCDPassword is the password of Argo CD's admin.
func ArgoCDPassword(s *session.Session) (vault.Secret, error) {
	if s.Estate.GitOps == nil {
		return vault.Secret{}, outcome.Refuse(s.Estate.Name+" has no Argo CD of bastide", "the file has no gitops",
			advice.Sayf("add gitops.repository to it, and run `%s`", advice.Up()))
	}
	bundle, err := s.Bundle()
	if err != nil {
		return vault.Secret{}, err
	}
	return bundle.Derived(profile.AdminPassword(s.Estate)), nil
}
