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
	"bastide/internal/secretref"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// HandOver gives an add-on to Argo CD, when that applies all its fields. It waits for that until limit.
func HandOver(ctx context.Context, e operation.Env, name string, limit time.Duration) error {
	look := func(ctx context.Context) (*addons.Gift, error) { return awaitArgoCD(ctx, e.Session, name, limit) }
	return operation.Run(ctx, e, e.User, look, changeOwner("Let Argo CD manage it?", (*addons.Gift).HandOver))
}

// TakeBack makes it bastide's again.
func TakeBack(ctx context.Context, e operation.Env, name string) error {
	look := func(ctx context.Context) (*addons.Gift, error) { return readOwner(ctx, e.Session, name, true) }
	return operation.Run(ctx, e, e.User, look, changeOwner("Take it back?", (*addons.Gift).TakeBack))
}

func changeOwner(question string, change func(*addons.Gift, context.Context) error) operation.Phase[*addons.Gift] {
	return func(_ context.Context, g *addons.Gift) (*operation.Proposal, error) {
		var preface string
		if len(g.Hooks) > 0 {
			preface = "The add-on differs from the file, so this " + strings.Join(g.Hooks, ", and ") + "."
		}
		return &operation.Proposal{OtherWork: !g.Done, Preface: preface, Question: question,
			Apply: func(ctx context.Context, _ operation.Report) error { return change(g, ctx) }}, nil
	}
}

// pollEvery is the time between two looks at what Argo CD has applied.
const pollEvery = 2 * time.Second

// readOwner reads how far an add-on is on its way to Argo CD, or back.
func readOwner(ctx context.Context, s *session.Session, name string, back bool) (*addons.Gift, error) {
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
	return v.AddOns.Gift(ctx, v.Live, name, back)
}

// awaitArgoCD waits until Argo CD applies every field of an add-on.
func awaitArgoCD(
	ctx context.Context, s *session.Session, name string, limit time.Duration,
) (g *addons.Gift, err error) {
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
			advice.Sayf("commit what `%s` prints, and sync it with ServerSideApply=true",
				advice.Bastide("render", "addons", advice.Env, name, "--without-secrets")))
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
