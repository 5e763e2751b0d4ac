package cli

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// valuesConfig opens the file without its patches and manifests, so that a mistake in them cannot keep a secret from
// being set.
var valuesConfig = session.Config{Need: estate.Layout, Quiet: true}

// storedValue is the JSON output of secrets set and secrets remove.
type storedValue struct {
	Name    string `json:"name"`
	Path    string `json:"path"`
	Changed bool   `json:"changed"`
}

func (a *app) secretsSetCommand() *cobra.Command {
	var in secrets.Input
	cmd := &cobra.Command{
		Use:   "set ENV NAME",
		Short: "Store a secret value that patches, chart values and manifests use as ${NAME}",
		Long: `Store a secret value in values.age, encrypted to secrets.recipients. The value is read
from standard input, a file or a hidden prompt. If it is a single line, the trailing
newline is removed.

Declare NAME in secrets.values, commit estate.yaml and values.age, and run "bastide up".`,
		Example: `  bastide secrets set envs/staging REGISTRY_TOKEN
  pass show registry | bastide secrets set envs/staging REGISTRY_TOKEN
  bastide secrets set envs/staging TLS_KEY --from-file tls.key`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 2 {
				return errors.New("a value is never an argument, which other users could see; pipe it in, or use --from-file")
			}
			return cobra.ExactArgs(2)(cmd, args)
		},
		RunE: a.with(valuesConfig, func(_ context.Context, s operation.Env) error {
			defer a.heartbeat.Pause()() // a program before the pipe may be asking for a passphrase
			in.Prompt = s.Config().Ask
			in.Piped = a.In
			name := a.args[1]
			path := s.Vault().Values().Path()
			changed, err := secrets.Set(s.Session, name, in)
			if err != nil {
				return err
			}
			a.ignoreKeys(s.Estate.Dir)
			text := name + " has this value already"
			if changed {
				text = "stored " + name + " in " + path
			}
			a.ui.Result("secret-value", text, storedValue{name, path, changed})
			return nil
		}),
	}
	cmd.Flags().StringVar(&in.File, "from-file", "", "read the value from this file")
	return cmd
}

func (a *app) secretsRemoveCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "remove ENV NAME",
		Aliases: []string{"delete"},
		Short:   "Remove a secret value that your files no longer refer to",
		Example: "  bastide secrets remove envs/staging REGISTRY_TOKEN",
		Args:    cobra.ExactArgs(2),
		RunE: a.with(valuesConfig, func(_ context.Context, s operation.Env) error {
			name := a.args[1]
			path := s.Vault().Values().Path()
			err := secrets.Remove(s.Session, name)
			if err == nil {
				a.ignoreKeys(s.Estate.Dir)
				a.ui.Result("secret-value", "removed "+name+" from "+path, storedValue{name, path, true})
			}
			return err
		}),
	}
}

func (a *app) secretsShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "show ENV NAME",
		Short:   "Print a secret value that your files refer to",
		Example: "  bastide secrets show envs/staging REGISTRY_TOKEN",
		Args:    cobra.ExactArgs(2),
		RunE: a.with(valuesConfig, func(ctx context.Context, s operation.Env) error {
			value, err := secrets.Show(ctx, s.Session, a.args[1])
			if err != nil {
				return err
			}
			if a.output != "json" && !strings.HasSuffix(value, "\n") {
				value += "\n"
			}
			return a.ui.Reveal("secret", a.args[1], value)
		}),
	}
}

func (a *app) secretsListCommand() *cobra.Command {
	return env(&cobra.Command{
		Use:     "list ENV",
		Short:   "List the secrets that your files refer to, without their values",
		Example: "  bastide secrets list envs/staging",
		RunE: a.with(valuesConfig, func(_ context.Context, s operation.Env) error {
			all, err := secrets.List(s.Session)
			if err != nil {
				return err
			}
			t := ui.Table{Kind: "secret-values", Columns: []string{"NAME", "SOURCE", "STATE", "USED BY"},
				Empty: "no secret is declared or stored"}
			for _, l := range all {
				t.Rows = append(t.Rows, []string{l.Name, l.Source, l.State, l.UsedBy})
			}
			a.ui.Table(t)
			return nil
		}),
	})
}
