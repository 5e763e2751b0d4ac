package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/operation"
	"bastide/internal/outcome"
)

// skips gives a command the flag --skip-check. Call it after setting RunE, because it wraps that function.
func skips(cmd *cobra.Command, into *[]string, checks []string) {
	cmd.Flags().StringSliceVar(into, "skip-check", nil, "skip these checks: "+strings.Join(checks, ", "))
	completes(cmd, "skip-check", checks...)
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		for _, name := range *into {
			if !slices.Contains(checks, name) {
				return outcome.Refuse("there is no check "+name, "", "skip one of "+strings.Join(checks, ", "))
			}
		}
		return run(cmd, args)
	}
}

// allowsOutdated gives a command the flag that skips the check of this build.
func allowsOutdated(cmd *cobra.Command, into *bool) {
	cmd.Flags().BoolVar(into, operation.OutdatedFlag, false, "continue although the estate needs a newer bastide")
}
