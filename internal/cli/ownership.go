package cli

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"bastide/internal/secrets/ownership"
	"bastide/internal/session"
)

// ownerCheck keeps a command from changing an estate that has other secrets than its environment.
type ownerCheck struct {
	otherSecrets bool // the flag of that name

	use      ownership.Use
	byOthers bool // the command chooses its estate by a deadline or by an old bucket
	later    bool // the command checks for itself
}

// addFlag gives --other-secrets to a command that deletes without the help of the nodes.
func (o *ownerCheck) addFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().BoolVar(&o.otherSecrets, ownership.Flag, false,
		"delete even if the estate was created with other secrets than those in ENV")
	return cmd
}

// begin notes what the command does to its estate, if it changes anything.
func (o *ownerCheck) begin(cmd *cobra.Command) {
	o.byOthers = isSet(cmd, "expired") || cmd.Flags().Changed("retire")
	o.later = cmd.Name() == "destroy" // it first checks the protection, which needs no call

	creates := isOneOf(cmd, []string{"up", "restore", "import", "image build"})
	changesKeptData := slices.ContainsFunc([]string{"delete-data", "database", "namespace"}, cmd.Flags().Changed)
	switch {
	case cmd.Flags().Lookup(ownership.Flag) != nil:
		o.use = ownership.Deletes
	case creates && !changesKeptData:
		o.use = ownership.Creates
	default:
		o.use = ownership.Changes
	}
}

// configure keeps a session from opening the door of another estate, unless the user has asked for that estate.
func (o *ownerCheck) configure(c *session.Config) {
	if o.otherSecrets {
		c.Command += " --" + ownership.Flag // the command that continues needs it too
	}
	if !o.otherSecrets && !o.byOthers {
		c.MayOpen = ownership.CheckBucket
	}
}

func (o *ownerCheck) check(ctx context.Context, s *session.Session) error {
	if o.otherSecrets || o.later {
		return nil
	}
	return ownership.Check(ctx, s, o.use)
}
