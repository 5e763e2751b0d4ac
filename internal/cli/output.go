package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/command/output"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
)

func init() { add("inspect", (*app).outputCommand) }

// outputsDocument is the JSON output of output.
type outputsDocument struct {
	Estate  string                  `json:"estate"`
	Outputs map[string]output.Value `json:"outputs"`
}

func (a *app) outputCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "output ENV [NAME]",
		Short: "Print the addresses and names that applications need",
		Long: `Print the addresses and names that applications need. They cover the API, the network,
the edge, the database, buckets, the registry and the nodes. With NAME, only that value
is printed; a list is printed with one item per line.

output reads only from Scaleway, and does not need the secrets bundle. It prints no
secrets: instead of a password, it shows the name of the secret in Secret Manager. If a
resource does not exist yet, its value is null in JSON, and requesting that value by
NAME exits with 3.`,
		Example: `  bastide output envs/staging
  bastide output envs/staging postgres.host
  bastide output envs/staging -o json`,
		Args: cobra.RangeArgs(1, 2),
		RunE: a.with(session.Config{Need: estate.Layout, Quiet: true}, func(ctx context.Context, s operation.Env) error {
			name := strings.Join(a.args[1:], "")
			values, err := output.Read(ctx, s.Session, name)
			if err != nil {
				return err
			}
			document := outputsDocument{s.Estate.Name, map[string]output.Value{}}
			for _, v := range values {
				document.Outputs[v.Name] = v
			}
			text := strings.Join(values[0].Items, "\n")
			if name == "" {
				text = outputLines(values)
			}
			a.ui.Verbatim("output", text, document)
			return nil
		}),
	}
}

func outputLines(values []output.Value) string {
	width := 0
	for _, v := range values {
		width = max(width, len(v.Name))
	}
	var b strings.Builder
	for _, v := range values {
		text := strings.Join(v.Items, " ")
		if v.Items == nil {
			text = "(not created yet)"
		}
		fmt.Fprintf(&b, "%-*s = %s\n", width, v.Name, text)
	}
	return b.String()
}
