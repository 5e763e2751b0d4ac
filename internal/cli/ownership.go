package cli

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"bastide/internal/operation/ownership"
	"bastide/internal/session"
)

// deletesOthers gives --other-secrets to a command that deletes without the help of the nodes.
func (a *app) deletesOthers(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().BoolVar(&a.otherSecrets, ownership.Flag, false,
		"delete even if the estate was created with other secrets than those in ENV")
	return cmd
}

// useOf returns what a command does to its estate, if it changes anything.
func useOf(cmd *cobra.Command) ownership.Use {
	if cmd.Flags().Lookup(ownership.Flag) != nil {
		return ownership.Deletes
	}

	creating := []string{"bastide up", "bastide restore", "bastide import", "bastide image build"}
	changesKeptData := slices.ContainsFunc([]string{"delete-data", "database", "namespace"}, cmd.Flags().Changed)
	if slices.Contains(creating, cmd.CommandPath()) && !changesKeptData {
		return ownership.Creates
	}
	return ownership.Changes
}

// checkOwnership refuses to change an estate that has other secrets than the environment. destroy does that itself,
// after it has checked the protection.
func (a *app) checkOwnership(ctx context.Context, s *session.Session) error {
	if a.otherSecrets || a.command == "bastide destroy" {
		return nil
	}
	return ownership.Check(ctx, s, a.use)
}
