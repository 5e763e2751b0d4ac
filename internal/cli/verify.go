package cli

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/command/verify"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/session"
)

func init() { add("inspect", (*app).verifyCommand) }

func (a *app) verifyCommand() *cobra.Command {
	var o verify.Options
	cmd := env(&cobra.Command{
		Use:   "verify ENV",
		Short: "Test the live cluster from short-lived pods",
		Long: `Test the live cluster from short-lived pods. verify checks that:

  - a pod runs, and DNS resolves names
  - a Service responds from another node
  - a volume can be mounted
  - the edge has a valid certificate for each host
  - each sandbox that a pool offers starts a pod, with a kernel of its own
  - each tenant policy is enforced, and tenants reach nothing that is forbidden

Checks of features that the file does not use are skipped.

verify connects only to the estate's own addresses, and does not take the lock. It
removes its namespaces and its volume, even after Ctrl-C, and cleans up after an earlier
run that was killed.

Exit codes: 0 if all checks passed, 1 if a check failed, 4 if none failed but a check
could not run.`,
		Example: `  bastide verify envs/staging
  bastide verify envs/staging --check edge,tenants --report verify.html
  bastide verify envs/staging --image rg.fr-par.scw.cloud/mirror/busybox:1.37.0`,
		RunE: a.with(verifyConfig, func(ctx context.Context, s operation.Env) error {
			if err := s.RequireAdmin(); err != nil {
				return err
			}
			verdict, code, err := verify.Run(ctx, s.Session, o)
			if err != nil {
				return err
			}
			a.ui.Verdict(verdict)
			if code != outcome.Done {
				return exit(code)
			}
			return nil
		}),
	})
	cmd.Flags().StringSliceVar(&o.Checks, "check", nil, "run only these `CHECKS`: "+strings.Join(verify.Checks(), ", "))
	completes(cmd, "check", verify.Checks()...)
	cmd.Flags().StringVar(&o.Image, "image", verify.Image, "image for the test pods; must contain BusyBox")
	completes(cmd, "image")
	cmd.Flags().DurationVar(&o.Wait, "wait", 5*time.Minute, "how long to wait for each pod, and for new certificates")
	return a.reports(cmd)
}

var verifyConfig = session.Config{Need: estate.Running, RemembersHosts: true}
