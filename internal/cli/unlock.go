package cli

import (
	"context"

	"github.com/spf13/cobra"

	"bastide/internal/command/unlock"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
)

func init() { add("maintain", (*app).unlockCommand) }

func (a *app) unlockCommand() *cobra.Command {
	return a.reports(&cobra.Command{
		Use:   "unlock ENV [LOCK-ID]",
		Short: "Show who holds the estate's lock, or remove it",
		Long: `Show who holds the estate's lock. To remove the lock, pass its ID.

If a run was killed on another machine, its lock expires two minutes after the last
renewal. Before you remove a lock, make sure that its run has really ended. A run that
loses its lock stops before its next change.`,
		Example: `  bastide unlock envs/staging
  bastide unlock envs/staging 1f2e3d4c5b6a7988`,
		Args: cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			id := append(args, "")[1]
			return a.with(session.Config{Writes: id != "", Need: estate.Place},
				func(ctx context.Context, s operation.Env) error {
					text, document, err := unlock.Run(ctx, s.Session, id)
					if err == nil {
						a.ui.Result("lock", text, document)
					}
					return err
				})(cmd, args)
		},
	})
}
