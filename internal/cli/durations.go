package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bastide/internal/estate"
)

// duration is a flag that takes times as the estate file does, such as 2d or 90 min.
type duration struct{ pflag.Value }

func (d duration) Set(text string) error { return d.Value.Set(estate.SpellDuration(text)) }

// spellDurations lets the flags of a command and of those below it take such times.
func spellDurations(c *cobra.Command) {
	for _, flags := range []*pflag.FlagSet{c.Flags(), c.PersistentFlags()} {
		flags.VisitAll(func(f *pflag.Flag) {
			if f.Value.Type() != "duration" {
				return
			}
			f.Value = duration{f.Value}
			if f.DefValue == "0s" {
				f.DefValue = "0" // the help leaves it out
			}
		})
	}
	for _, sub := range c.Commands() {
		spellDurations(sub)
	}
}
