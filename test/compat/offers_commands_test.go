package compat

import (
	"go/types"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bastide/internal/cli"
	"bastide/internal/sim"
)

func (o offers) commands() {
	root := cli.Commands()
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	o.command(root)
}

func (o offers) command(c *cobra.Command) {
	path := c.CommandPath()
	o.add("command %s", path)
	for _, alias := range c.Aliases {
		o.add("command %s: alias %s", path, alias)
	}
	for n := range 4 {
		if c.ValidateArgs([]string{"a", "b", "c"}[:n]) == nil {
			o.add("command %s: takes %d arguments", path, n)
		}
	}
	if c.Annotations["streams"] != "" {
		o.add("command %s: prints events", path)
	}
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		fallback := f.DefValue
		if f.Value.Type() == "duration" && fallback == "0" {
			fallback = "0s"
		}
		o.add("flag %s --%s: %s, default %q", path, f.Name, f.Value.Type(), strings.ReplaceAll(fallback, sim.DefaultDir(), "REGION_DIR"))
		if f.Shorthand != "" {
			o.add("flag %s --%s: short -%s", path, f.Name, f.Shorthand)
		}
		for _, name := range checksOf(c, f.Name) {
			o.add("flag %s --%s: can be %s", path, f.Name, name)
		}
		if c.PersistentFlags().Lookup(f.Name) != nil {
			o.add("flag %s --%s: also for subcommands", path, f.Name)
		}
	})
	for _, sub := range c.Commands() {
		o.command(sub)
	}
}

// checksOf lists the checks that a flag can name, as the shell completes them.
func checksOf(c *cobra.Command, flag string) []string {
	complete, has := c.GetFlagCompletionFunc(flag)
	if !has || (flag != "check" && flag != "skip-check") {
		return nil
	}
	names, _ := complete(c, nil, "")
	return names
}

func (o offers) exitCodes(c *code) {
	for _, k := range constantsOf(c.imported("bastide/internal/outcome").Scope().Lookup("Code").Type().(*types.Named)) {
		o.add("exit code %s: %s", k.Val(), strings.ToLower(k.Name()))
	}
}
