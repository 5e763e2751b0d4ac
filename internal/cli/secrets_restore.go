package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/session"
)

// restored is the JSON output of secrets restore.
type restored struct {
	Path   string `json:"path"`
	From   string `json:"from"`
	Digest string `json:"digest"`          // SHA-256 of the encrypted bundle
	Aside  string `json:"aside,omitempty"` // where the previous bundle is now
}

func (a *app) secretsRestoreCommand() *cobra.Command {
	var from string
	var replace bool
	cmd := env(&cobra.Command{
		Use:   "restore ENV",
		Short: "Restore the encrypted secrets from a copy",
		Long: `Restore the encrypted secrets bundle from its newest copy, in the estate's bucket and
in the replica. Both must agree. If one of them is lost, name the other with --from.

restore does not overwrite another bundle, unless you add --replace: then it renames
the existing one. The copy stays encrypted, so you do not need the age key here.`,
		Example: "  bastide secrets restore envs/staging\n  bastide secrets restore envs/staging --from replica",
		RunE: a.with(session.Config{Need: estate.Place}, func(ctx context.Context, s *session.Session) error {
			r, err := s.Restore(ctx, from, replace)
			if err != nil {
				return err
			}
			text := fmt.Sprintf("%s is the newest copy in %s, digest %s", r.Path, r.From, r.Digest)
			if r.Aside != "" {
				text += "\nthe previous bundle is now " + r.Aside
			}
			a.ui.Result("restored", text, restored{r.Path, r.From, r.Digest, r.Aside})
			return nil
		}),
	})
	cmd.Flags().StringVar(&from, "from", session.FromBoth, "take the copy only from store (the estate's bucket) or replica")
	completes(cmd, "from", session.FromStore, session.FromReplica)
	cmd.Flags().BoolVar(&replace, "replace", false, "replace another secrets bundle, which is renamed")
	return cmd
}
