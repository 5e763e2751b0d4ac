package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/command/render"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/mask"
)

func init() { add("start", (*app).diffCommand) }

// compared is the JSON output of diff.
type compared struct {
	From        string              `json:"from"`
	To          string              `json:"to"`
	Differences []estate.Difference `json:"differences"`
	Warnings    estate.Problems     `json:"warnings"`
}

func (a *app) diffCommand() *cobra.Command {
	var secrets, exitCode bool
	cmd := &cobra.Command{
		Use:   "diff ENV OTHER",
		Short: "Show how the files of two environments differ",
		Long: `Compare the effective settings of two estate files, after applying their bases and
defaults. Differences in notation are ignored. Patches, manifests and values are
compared by their contents. Chart values are masked, except harmless ones. diff warns if
both estates use a name that must be unique.

diff contacts neither Scaleway nor a cluster. To compare a file with the running estate,
use plan.`,
		Example: `  bastide diff envs/staging envs/prod
  bastide diff envs/staging envs/prod --exit-code --output json`,
		Args: cobra.ExactArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			var both [2]*estate.Estate
			for i, path := range args {
				var err error
				if both[i], err = estate.Load(path); err != nil {
					return outcome.Refuse(path+" is not valid", "", "").Because(err)
				}
			}
			c := compared{args[0], args[1], append([]estate.Difference{}, render.Diff(both[0], both[1], secrets)...),
				append(estate.Problems{}, estate.Shared(both[0], both[1])...)}
			a.ui.Result("diff", c.String(), c)
			for _, w := range c.Warnings {
				a.ui.Warn(w.Error())
			}
			if exitCode && len(c.Differences) > 0 {
				return exit(outcome.Changes)
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&secrets, "show-secrets", false, "do not mask any values")
	cmd.Flags().BoolVar(&exitCode, "exit-code", false, "exit with 2 if the environments differ")
	return cmd
}

func (c compared) String() string {
	if len(c.Differences) == 0 {
		return c.From + " and " + c.To + " describe the same estate"
	}
	lines := []string{c.From + " -> " + c.To}
	for _, d := range c.Differences {
		change := cmp.Or(d.From, "none") + " -> " + cmp.Or(d.To, "none")
		switch {
		case d.Contents:
			change = d.To + " with other contents"
		case d.From == d.To:
			change = d.To + mask.Changed
		}
		lines = append(lines, fmt.Sprintf("  %s: %s", d.Path, strings.ReplaceAll(change, "\n", `\n`)))
	}
	return strings.Join(lines, "\n")
}

func (a *app) renderEstateCommand() *cobra.Command {
	var origins, secrets bool
	cmd := env(&cobra.Command{
		Use:   "estate ENV",
		Short: "Show the estate file merged with its bases",
		Long: `Show the estate file merged with the base that it extends. Aliases are expanded, and
paths are relative to ENV. Chart values are masked, except harmless ones. An invalid
file is printed too, followed by its errors.`,
		Example: `  bastide render estate envs/prod
  bastide render estate envs/prod --origins`,
		RunE: func(_ *cobra.Command, args []string) error {
			text, err := render.Estate(args[0], origins, secrets)
			if err != nil {
				return outcome.Refuse(args[0]+" is not valid", "", "").Because(err)
			}
			if err = a.ui.Reveal("estate", args[0], string(text)); err == nil {
				_, err = a.loadEstate(args[0])
			}
			return err
		},
	})
	cmd.Flags().BoolVar(&origins, "origins", false, "show the file and line that each value comes from")
	cmd.Flags().BoolVar(&secrets, "show-secrets", false, "do not mask any values")
	return cmd
}
