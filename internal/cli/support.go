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

	"bastide/internal/operation/support"
	"bastide/internal/outcome"
	"bastide/internal/outcome/trace"
)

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
		Short: "Write a masked archive to send with a bug report",
		Long: `Write one archive with versions, the file and its patches, plan, status, the journals
of the last runs, and the logs and events of nodes that are not well. Secrets are
masked. support changes nothing at Scaleway or in the cluster, and sends nothing.

It works without a key, a valid file or a cluster, and after --timeout or Ctrl-C.
README.txt in the archive says what is missing, and why.

Exit codes: 0 if the archive was written, whatever it lacks.`,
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
	g := &gathering{app: a, env: env}
	g.gather(trace.With(ctx, g.calls.add))
	files, missing, err := g.archive.Write(f, folder, now, a.redactor.String)
	if err = errors.Join(err, f.Close()); err != nil {
		_ = os.Remove(out)
		return outcome.Fail("the archive was not written", "", "name another file with --out").Because(err)
	}
	var text strings.Builder
	for _, gap := range missing {
		why, _, _ := strings.Cut(gap.Why, "\n")
		fmt.Fprintf(&text, "missing: %s: %s\n", gap.Part, why)
	}
	fmt.Fprintf(&text, "wrote %s with %d files; it is masked, but has names and addresses, so read it before you send it", filepath.Clean(out), len(files))
	a.ui.Result("support", text.String(), supported{out, files, missing})
	return nil
}
