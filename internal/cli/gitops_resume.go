package cli

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/command/gitops"
	"bastide/internal/operation"
	"bastide/internal/session"
)

func (a *app) resumeCommand() *cobra.Command {
	var limit time.Duration
	cmd := env(&cobra.Command{
		Use:   "resume ENV",
		Short: "Let Argo CD sync again after a restore",
		Long: `Resume the Argo CD Applications that a restore has paused. bastide asks Argo CD to
compare each of them with the newest commit, shows what a sync would apply, and asks for
confirmation. It refuses if an Application would prune a restored claim. Applications
that you paused yourself stay paused.`,
		Example: "  bastide gitops resume envs/staging",
		RunE: a.with(session.Config{Writes: true}, func(ctx context.Context, s operation.Env) error {
			resumed, err := gitops.Resume(ctx, s, limit)
			if err != nil {
				return err
			}
			text := "checked: these Applications sync by themselves again: " + strings.Join(resumed, ", ")
			if len(resumed) == 0 {
				text = "nothing to resume, because no restore has left an Application paused"
			}
			a.ui.Result("gitops-resumed", text, map[string][]string{"applications": resumed})
			return nil
		}),
	})
	cmd.Flags().DurationVar(&limit, "wait", 2*time.Minute, "how long to wait for each response from Argo CD")
	return a.asks(cmd)
}
