package cli

import (
	"context"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/secrets"
	"bastide/internal/session"
)

// keyMaker is the command secrets keygen.
type keyMaker struct{ app *app }

func (m keyMaker) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "keygen ENV FILE",
		Short: "Create an age key that fits the environment, and print its public key",
		Long: `Write a new age key into FILE, and print its public key. An existing file is never
replaced. The key decrypts nothing until you add the public key to the estate file and
an admin runs up.

age cannot encrypt one file to classic and post-quantum keys together, so the key is of
the same kind as those that decrypt secrets.age. Without that file, it is of the kind of
the estate file's keys, or else classic. To change the kind, replace all admins' keys at
once. This command needs neither an age key nor an API key.`,
		Example: "  bastide secrets keygen envs/staging ~/spare.key",
		Args:    cobra.ExactArgs(2),
	}
	postQuantum := cmd.Flags().Bool("post-quantum", false,
		"make a post-quantum key, or with =false a classic one, whatever the environment has")
	cmd.RunE = m.app.with(session.Config{Need: estate.Place}, func(_ context.Context, s operation.Env) error {
		var chosen *bool
		if cmd.Flags().Changed("post-quantum") {
			chosen = postQuantum
		}
		key, err := secrets.Keygen(s.Session, m.app.args[1], chosen)
		if err != nil {
			return err
		}

		m.app.ui.Notice("the private key is in " + key.Path +
			"; keep it out of git, and put the public key into the estate file")
		m.app.ui.Result("ageKey", key.PublicKey, key)
		return nil
	})
	return cmd
}
