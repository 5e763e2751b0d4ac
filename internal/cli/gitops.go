package cli

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/command/gitops"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
)

func (a *app) gitopsCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "gitops", Short: "Hand add-ons to Argo CD and back, resume it, or show its password"}
	cmd.AddCommand(a.handoverCommand(), a.takebackCommand(), a.resumeCommand(), a.passwordCommand())
	return cmd
}

func (a *app) handoverCommand() *cobra.Command {
	var limit time.Duration
	cmd := &cobra.Command{
		Use:   "handover ENV NAME",
		Short: "Hand an add-on over to Argo CD",
		Long: `Hand an add-on over to Argo CD. bastide first waits until Argo CD applies every field
that bastide applies, with the same values, so nothing changes or restarts. Then bastide
gives up ownership, and up no longer touches these objects. bastide still manages the
Secrets, because they do not belong in git.

Before the handover, commit the output of "bastide render addons ENV NAME
--without-secrets", and create an Application for it with the sync option
ServerSideApply=true.

The Application might have applied a different version from the one in the file, for
example on a new cluster. In that case, the version in git is kept. The command shows
and removes the fields that only bastide has applied. It lists the objects that are
missing from git, and leaves them in place.`,
		Example: "  bastide gitops handover envs/staging traefik",
		Args:    cobra.ExactArgs(2),
		RunE: a.with(session.Config{Writes: true}, func(ctx context.Context, s operation.Env) error {
			return a.passed(a.args[1]+" belongs to Argo CD", gitops.HandOver(ctx, s, a.args[1], limit))
		}),
	}
	cmd.Flags().DurationVar(&limit, "wait", 10*time.Minute, "how long to wait for Argo CD")
	return a.asks(a.plans(cmd))
}

func (a *app) takebackCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "takeback ENV NAME",
		Short: "Take an add-on back from Argo CD",
		Long: `Take an add-on back from Argo CD. bastide shows what will change, and asks for
confirmation. Then it applies the add-on as the file describes it, and removes Argo CD
as an owner of its objects. Objects that are defined only in git are kept.

First pause the add-on's Application with automated.enabled: false, and wait for any
running sync to finish. Afterwards, delete the Application with "argocd app delete NAME
--cascade=false", which keeps its objects.`,
		Example: "  bastide gitops takeback envs/staging traefik",
		Args:    cobra.ExactArgs(2),
		RunE: a.with(session.Config{Writes: true}, func(ctx context.Context, s operation.Env) error {
			return a.passed(a.args[1]+" belongs to bastide", gitops.TakeBack(ctx, s, a.args[1]))
		}),
	}
	return a.asks(a.plans(cmd))
}

func (a *app) passwordCommand() *cobra.Command {
	return env(&cobra.Command{
		Use:   "password ENV",
		Short: "Print the Argo CD admin password, which is secret",
		Long: `Print the password of the Argo CD user admin, which is secret. The password comes from
the secrets bundle, so the cluster is not contacted. To change it, increase
gitops.passwordVersion and run "bastide up", which also ends all Argo CD sessions.`,
		Example: "  bastide gitops password envs/staging",
		RunE: a.with(session.Config{Need: estate.Layout}, func(_ context.Context, s operation.Env) error {
			password, err := gitops.ArgoCDPassword(s.Session)
			if err != nil {
				return err
			}
			return a.ui.Reveal("password", s.Estate.Name, password.Reveal()+"\n")
		}),
	})
}
