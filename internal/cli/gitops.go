package cli

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/addons"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/ui"
)

func (a *app) gitopsCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "gitops", Short: "Give add-ons to Argo CD, take them back, or show its password"}
	cmd.AddCommand(a.handoverCommand(), a.takebackCommand(), a.passwordCommand())
	return cmd
}

func (a *app) handoverCommand() *cobra.Command {
	var yes bool
	var limit time.Duration
	cmd := &cobra.Command{
		Use:   "handover ENV NAME",
		Short: "Give an add-on to Argo CD",
		Long: `Give an add-on to Argo CD. bastide first waits until Argo CD applies every field that
bastide applies, with the same values, so nothing changes or restarts. Then bastide lets
go, and up never touches these objects again. Secrets stay with bastide, because they do
not belong into git.

Before that, commit what "bastide render addons ENV NAME --without-secrets" prints, and
create an Application for it with the sync option ServerSideApply=true.`,
		Example: "  bastide gitops handover envs/staging traefik",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.with(session.Config{Writes: true}, func(ctx context.Context, s *session.Session) error {
				return a.give(ctx, s, yes, giving{name: args[1], question: "Let Argo CD manage it?", now: args[1] + " belongs to Argo CD",
					read:  func(ctx context.Context) (*addons.Gift, error) { return s.AwaitArgoCD(ctx, args[1], limit) },
					carry: (*addons.Gift).HandOver})
			})(cmd, args)
		},
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	cmd.Flags().DurationVar(&limit, "wait", 10*time.Minute, "how long to wait for Argo CD")
	return cmd
}

func (a *app) takebackCommand() *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "takeback ENV NAME",
		Short: "Take an add-on back from Argo CD",
		Long: `Take an add-on back from Argo CD. bastide applies it as the file says, and removes Argo
CD as an owner of its objects. Switch off automatic syncs of its Application first. Delete
the Application afterwards with "argocd app delete NAME --cascade=false", so that its
objects stay.`,
		Example: "  bastide gitops takeback envs/staging traefik",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.with(session.Config{Writes: true}, func(ctx context.Context, s *session.Session) error {
				return a.give(ctx, s, yes, giving{name: args[1], question: "Take it back?", now: args[1] + " belongs to bastide",
					read:  func(ctx context.Context) (*addons.Gift, error) { return s.Gift(ctx, args[1], true) },
					carry: (*addons.Gift).TakeBack})
			})(cmd, args)
		},
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	return cmd
}

func (a *app) passwordCommand() *cobra.Command {
	return env(&cobra.Command{
		Use:   "password ENV",
		Short: "Print the password of Argo CD's admin, which is secret",
		Long: `Print the password of Argo CD's user admin, which is secret. It comes from the secrets
bundle, so the cluster is not asked. To make a new one, raise gitops.passwordVersion and
run "bastide up": that ends all sessions too.`,
		Example: "  bastide gitops password envs/staging",
		RunE: a.with(session.Config{Need: estate.Layout}, func(_ context.Context, s *session.Session) error {
			password, err := s.ArgoCDPassword()
			if err != nil {
				return err
			}
			return a.ui.Reveal("password", s.Estate.Name, password.Reveal()+"\n")
		}),
	})
}

// giving is a change of an add-on's owner.
type giving struct {
	name, question, now string
	read                func(context.Context) (*addons.Gift, error)
	carry               func(*addons.Gift, context.Context) error
}

func (a *app) give(ctx context.Context, s *session.Session, yes bool, g giving) error {
	err := a.change(ctx, s, func(ctx context.Context) (operation.Proposal, error) {
		gift, err := g.read(ctx)
		if err != nil {
			return operation.Proposal{}, err
		}
		return operation.Proposal{Title: g.name, Besides: !gift.Done, Show: func() {}, Ask: a.asks(yes, g.question),
			Carry: func(ctx context.Context, _ func(run.Event)) error { return g.carry(gift, ctx) }}, nil
	})
	if err == nil {
		a.ui.Verdict(ui.Verdict{Passed: true, Sentence: g.now})
	}
	return err
}
