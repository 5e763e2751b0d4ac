package cli

import (
	"github.com/spf13/cobra"

	"bastide/internal/command/up"
)

// choosesAddOns gives --add-on to plan and up, after their other flags.
func choosesAddOns(cmd *cobra.Command, o *up.Options) {
	cmd.Flags().StringArrayVar(&o.AddOns, "add-on", nil, "change only this add-on; can be repeated")
	completes(cmd, "add-on") // no names of files
	for _, other := range []string{"ttl", "try", "new-cluster", "reinstall", "erase-disk", "delete-data"} {
		if cmd.Flags().Lookup(other) != nil {
			cmd.MarkFlagsMutuallyExclusive("add-on", other)
		}
	}
}
