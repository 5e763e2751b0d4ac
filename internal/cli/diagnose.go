package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/command/doctor"
	"bastide/internal/command/support"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/bugs"
	"bastide/internal/session"
)

func init() { add("inspect", (*app).doctorCommand, (*app).supportCommand) }

func (a *app) doctorCommand() *cobra.Command {
	cmd := env(&cobra.Command{
		Use:   "doctor ENV",
		Short: "Find leftovers and risky settings in the project, each with its fix",
		Long: `Check the Scaleway project for leftovers and risky settings. doctor finds resources that
are not in the file, have lost their tags, or cost money while unused, and settings that
can cause trouble later. It prints a fix for each finding, but repairs nothing itself.

doctor reads the estate's region at Scaleway and, if it can reach Kubernetes, the
Services and nodes. With backups or a replica, doctor also reads the
copies of the secrets bundle.

Exit codes: 0 if everything is fine, 1 if doctor found something, 4 if it could not read
everything.`,
		Example: "  bastide doctor envs/staging\n  bastide doctor envs/staging -o json",
		RunE: a.with(session.Config{Need: estate.Running}, func(ctx context.Context, s operation.Env) error {
			d, code, err := doctor.Run(ctx, s.Session)
			if err != nil {
				return err
			}
			a.ui.Diagnosis(d)
			if code != outcome.Done {
				return exit(code)
			}
			return nil
		}),
	})
	cmd.Flags().BoolVar(&a.verbose, "verbose", false, "also list the checks that passed")
	return cmd
}

// supported is the JSON output of support.
type supported struct {
	Archive string        `json:"archive"`
	Files   []string      `json:"files"`
	Missing []support.Gap `json:"missing"`
}

func (a *app) supportCommand() *cobra.Command {
	var out string
	cmd := env(&cobra.Command{
		Use:   "support ENV",
		Short: "Write an archive for a bug report, with secrets masked",
		Long: `Write an archive for a bug report. It contains versions, the estate file and its
patches, the output of plan and status, the journals of the last runs, and the logs and
events of unhealthy nodes. Secrets are masked. support changes nothing at Scaleway or in
the cluster, and sends the archive nowhere.

The archive is written even without credentials, a valid file or a cluster, and after
--timeout or Ctrl-C. Its README.txt says what is missing, and why. Read the archive
before you share it. Report bugs ` + bugs.Where() + `.

Exit codes: 0 if the archive was written, even if it is incomplete.`,
		Example: `  bastide support envs/staging
  bastide support envs/staging --out staging.tar.gz`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.support(cmd.Context(), args[0], out)
		},
	})
	cmd.Flags().StringVar(&out, "out", "", "write the archive to this new file (default: bastide-support-TIME.tar.gz)")
	return cmd
}

func (a *app) support(ctx context.Context, env, out string) error {
	now := time.Now().UTC()
	folder := "bastide-support-" + now.Format("20060102T150405Z")
	out = cmp.Or(out, folder+".tar.gz")
	f, err := os.OpenFile(out, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return outcome.Refuse("cannot write the archive to "+out, "", "name a new file with --out").Because(err)
	}
	a.ui.Notice("reading " + env + "; Ctrl-C ends that and keeps what was read")
	archive := support.Gather(ctx,
		support.Options{Config: a.configure(ctx, env, statusConfig), Redactor: a.redactor, Version: Version})
	files, missing, err := archive.Write(f, folder, now, a.redactor.String)
	if err = errors.Join(err, f.Close()); err != nil {
		_ = os.Remove(out)
		return outcome.Fail("the archive was not written", "", "name another file with --out").Because(err)
	}
	var text strings.Builder
	for _, gap := range missing {
		why, _, _ := strings.Cut(gap.Why, "\n")
		fmt.Fprintf(&text, "missing: %s: %s\n", gap.Part, why)
	}
	fmt.Fprintf(&text, "wrote %s with %d files; it is masked, but has names and addresses, so read it before you send it",
		filepath.Clean(out), len(files))
	a.ui.Result("support", text.String(), supported{out, files, missing})
	return nil
}
