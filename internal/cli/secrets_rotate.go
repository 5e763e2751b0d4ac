package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/command/rotate"
	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
)

// renewCredentials is what the user does after either rotation.
var renewCredentials = advice.Sayf("write new credentials with `%s` and `%s`: the old ones do not work any more",
	advice.Bastide("kubeconfig", advice.Env), advice.Bastide("talosconfig", advice.Env))

func (a *app) secretsRotateAllCommand() *cobra.Command {
	return a.converges(env(&cobra.Command{
		Use:   "rotate ENV",
		Short: "Replace everything in the secrets bundle after an admin leaves",
		Long: `Replace all certificate authorities, the service account signing key, both join tokens,
the encryption key for Secrets, and everything derived from them. Only the recipients
that are currently in the file can decrypt the new secrets. Nodes reboot one at a time,
and the plan says how often. Older etcd snapshots can still be restored. At the end, the
command lists what you must replace by hand.

You can interrupt or kill the command: run it again, and it continues. If it stopped in
step 5, run it again within hours, or workers cannot renew their certificates.`,
		Annotations: map[string]string{streams: "yes"},
		Example:     "  bastide secrets rotate envs/staging",
		RunE: a.with(session.Config{Writes: true, Patience: longWait}, func(ctx context.Context, s operation.Env) error {
			r, byHand, err := rotate.Whole(ctx, s, a.ui.Brief)
			err = a.verdict(r, err)
			if byHand != nil {
				a.ignoreKeys(s.Estate.Dir)
				a.ui.Notice("all secrets in " + s.Vault().Path + " are new. Commit the files in " + s.Path() + ", and " +
					renewCredentials.Text)
				a.ui.Notice(
					"restart your own pods that call the Kubernetes API: they may still have the old authority or an old token")
				a.ui.Notice(fmt.Sprintf("replace these by hand, then run `%s`:\n  - %s", advice.Up(),
					strings.Join(byHand, "\n  - ")))
			}
			return err
		}),
	}))
}
