package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/operation"
	"bastide/internal/operation/rotate"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
)

// renewCredentials is what the user does after either rotation.
var renewCredentials = advice.Sayf("write new credentials with `%s` and `%s`: the old ones do not work any more",
	advice.Bastide("kubeconfig", advice.Env), advice.Bastide("talosconfig", advice.Env))

func (a *app) secretsRotateAllCommand() *cobra.Command {
	return a.converges(env(&cobra.Command{
		Use:   "rotate ENV",
		Short: "Replace everything in the secrets bundle, after an admin left",
		Long: `Replace all certificate authorities, the key that signs tokens of service accounts, both join
tokens, the key for Secrets and what is derived from them. Only the recipients that the file has
now can open the new secrets. Nodes reboot, one after the other; the plan says how often.
Older snapshots of etcd still restore. At the end the command names what you have to replace by hand.

You can stop or kill the command: run it again and it continues. In step 5, do that within hours,
or workers cannot renew their certificates.`,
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
