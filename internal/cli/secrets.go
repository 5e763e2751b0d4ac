package cli

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// identity is the JSON output of the secrets commands.
type identity struct {
	Path        string `json:"path"`
	Fingerprint string `json:"fingerprint"`
}

func (a *app) secretsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "secrets",
		Short: "Create, import, restore, identify and replace the cluster's encrypted secrets",
	}
	cmd.AddCommand(a.secretsNewCommand(), a.secretsImportCommand(), a.secretsFingerprintCommand(), a.secretsRestoreCommand(),
		a.secretsRekeyCommand(), a.secretsRotateCommand())
	return cmd
}

func (a *app) secretsNewCommand() *cobra.Command {
	return env(&cobra.Command{
		Use:     "new ENV",
		Short:   "Create the secrets of a new cluster; existing ones are never replaced",
		Example: "  bastide secrets new envs/staging",
		RunE: a.with(session.Config{}, func(_ context.Context, s *session.Session) error {
			b, err := s.Vault().New(s.Estate.Talos.Version, time.Now())
			return a.showFingerprint(s, b, "created", err)
		}),
	})
}

func (a *app) secretsImportCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "import ENV FILE",
		Short: "Import the secrets of an existing cluster, from `talosctl gen secrets`",
		Example: `  bastide secrets import envs/staging secrets.yaml
  pass show talos/staging | bastide secrets import envs/staging -`,
		Args: cobra.ExactArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			s, err := a.open(args[0], session.Config{})
			if err != nil {
				return err
			}
			from, name := io.Reader(a.In), "standard input"
			if args[1] != "-" {
				f, err := vault.OpenGiven(args[1])
				if err != nil {
					return outcome.Refuse(args[1]+" cannot be read", err.Error(), "name the file that talosctl gen secrets wrote")
				}
				defer func() { _ = f.Close() }()
				from, name = f, args[1]
			}
			b, err := s.Vault().Import(name, from, time.Now())
			return a.showFingerprint(s, b, "imported", err)
		},
	}
}

func (a *app) secretsRekeyCommand() *cobra.Command {
	return env(&cobra.Command{
		Use:   "rekey ENV",
		Short: "Encrypt the secrets bundle again, after you changed secrets.recipients",
		Long: `Encrypt the secrets bundle again, so that every key in secrets.recipients can open it.
The secrets stay the same. A key that you removed still opens older copies, such as
those in git.`,
		Example: "  bastide secrets rekey envs/staging",
		RunE: a.with(session.Config{}, func(_ context.Context, s *session.Session) error {
			b, err := s.Bundle()
			if err == nil {
				err = s.Vault().Rekey(b)
			}
			return a.showFingerprint(s, b, "encrypted", err)
		}),
	})
}

func (a *app) secretsFingerprintCommand() *cobra.Command {
	return env(&cobra.Command{
		Use:     "fingerprint ENV",
		Short:   "Print the fingerprint of the secrets bundle, which is not secret",
		Example: "  bastide secrets fingerprint envs/staging",
		RunE: a.with(session.Config{}, func(_ context.Context, s *session.Session) error {
			b, err := s.Bundle()
			if err == nil {
				a.ui.Result("identity", b.Fingerprint(), identity{s.Vault().Path, b.Fingerprint()})
			}
			return err
		}),
	})
}

func (a *app) showFingerprint(s *session.Session, b *vault.Bundle, done string, err error) error {
	if err != nil {
		return err
	}
	path := s.Vault().Path
	a.ui.Result("identity", fmt.Sprintf("%s %s, fingerprint %s\nkeep a copy: without it nobody can administer the cluster", done,
		path, b.Fingerprint()), identity{path, b.Fingerprint()})
	return nil
}
