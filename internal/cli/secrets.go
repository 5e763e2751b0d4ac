package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/command/rotate"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/secrets"
	"bastide/internal/session"
)

// identity is the JSON output of the secrets commands.
type identity struct {
	Path        string `json:"path"`
	Fingerprint string `json:"fingerprint"`
}

func init() { add("recover", (*app).secretsCommand) }

func (a *app) secretsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "secrets",
		Short: "Manage your applications' secret values and the cluster's own secrets",
		Long: `An environment has two kinds of secrets.

Your applications' values, such as passwords and tokens, are stored in values.age.
Patches, chart values and manifests refer to them as ${NAME}. Manage them with:

  set, list, show, remove

The cluster's own secrets, such as its certificate authorities, are stored in the
secrets bundle, secrets.age. Manage them with:

  new, import, fingerprint, restore, rotate-ca, rotate

Both files are encrypted with age. keygen creates a key for a new admin, and rekey
re-encrypts both files after you add or remove one.`,
	}
	cmd.AddCommand(a.secretsNewCommand(), a.secretsImportCommand(), a.secretsFingerprintCommand(), a.secretsRestoreCommand(),
		a.readmits(a.secretsRekeyCommand()), a.secretsRotateCommand(), a.secretsRotateAllCommand(),
		keyMaker{a}.command(),
		a.secretsSetCommand(), a.secretsListCommand(), a.secretsShowCommand(), a.secretsRemoveCommand())
	return cmd
}

func (a *app) secretsNewCommand() *cobra.Command {
	return a.reports(env(&cobra.Command{
		Use:     "new ENV",
		Short:   "Create the secrets bundle for a new cluster, unless one exists",
		Example: "  bastide secrets new envs/staging",
		RunE: a.with(session.Config{}, func(_ context.Context, s operation.Env) error {
			if err := estate.RefuseUnmentionedKeys(s.Estate); err != nil {
				return err
			}
			b, err := s.Vault().New(s.Estate.Talos.Version, time.Now())
			return a.showFingerprint(s, b, "created", err)
		}),
	}))
}

func (a *app) secretsImportCommand() *cobra.Command {
	return a.reports(&cobra.Command{
		Use:   "import ENV FILE",
		Short: "Import the secrets of an existing cluster, from `talosctl gen secrets`",
		Example: `  bastide secrets import envs/staging secrets.yaml
  tofu state pull | bastide secrets import envs/staging -
  pass show talos/staging | bastide secrets import envs/staging -`,
		Args: cobra.ExactArgs(2),
		RunE: a.with(session.Config{}, func(_ context.Context, s operation.Env) error {
			if err := estate.RefuseUnmentionedKeys(s.Estate); err != nil {
				return err
			}
			if a.args[1] == "-" { // the user or a program before the pipe may be using the terminal
				defer a.heartbeat.Pause()()
			}
			b, err := secrets.Import(s.Session, a.args[1], a.In)
			return a.showFingerprint(s, b, "imported", err)
		}),
	})
}

func (a *app) secretsRekeyCommand() *cobra.Command {
	return a.reports(env(&cobra.Command{
		Use:   "rekey ENV",
		Short: "Re-encrypt the secrets bundle after you add or remove an admin",
		Long: `Re-encrypt the secrets bundle and values.age, so that every admin and every age key in
secrets.recipients can decrypt them. up does this too. The secrets themselves do not
change, and a removed age key can still decrypt older copies, such as those in git.`,
		Example: "  bastide secrets rekey envs/staging",
		RunE: a.with(session.Config{}, func(_ context.Context, s operation.Env) error {
			b, err := secrets.Rekey(s.Session)
			return a.showFingerprint(s, b, "encrypted", err)
		}),
	}))
}

func (a *app) secretsFingerprintCommand() *cobra.Command {
	return env(&cobra.Command{
		Use:     "fingerprint ENV",
		Short:   "Print the fingerprint of the secrets bundle, which is not secret",
		Example: "  bastide secrets fingerprint envs/staging",
		RunE: a.with(session.Config{}, func(_ context.Context, s operation.Env) error {
			b, err := s.Bundle()
			if err == nil {
				a.ui.Result("identity", b.Fingerprint(), identity{s.Vault().Path, b.Fingerprint()})
			}
			return err
		}),
	})
}

func (a *app) showFingerprint(s operation.Env, b interface{ Fingerprint() string }, done string, err error) error {
	if err != nil {
		return err
	}
	a.ignoreKeys(s.Estate.Dir)
	path := s.Vault().Path
	a.ui.Result("identity", fmt.Sprintf("%s %s, fingerprint %s\nkeep a copy: without it nobody can administer the cluster", done,
		path, b.Fingerprint()), identity{path, b.Fingerprint()})
	return nil
}

// restored is the JSON output of secrets restore.
type restored struct {
	Path   string `json:"path"`
	From   string `json:"from"`
	Digest string `json:"digest"`          // SHA-256 of the encrypted bundle
	Aside  string `json:"aside,omitempty"` // where the previous bundle is now
}

func (a *app) secretsRestoreCommand() *cobra.Command {
	var from string
	var replace bool
	cmd := env(&cobra.Command{
		Use:   "restore ENV",
		Short: "Restore the encrypted secrets bundle from a copy",
		Long: `Restore the encrypted secrets bundle from its newest copy. bastide reads both the
estate's bucket and the replica, and their copies must match. If one of the two is lost,
select the other with --from.

A different bundle in ENV is not overwritten. To replace it, add --replace, which keeps
the existing bundle under another name. The copy stays encrypted, so this command does
not need your age key.`,
		Example: "  bastide secrets restore envs/staging\n  bastide secrets restore envs/staging --from replica",
		RunE: a.with(session.Config{Need: estate.Place}, func(ctx context.Context, s operation.Env) error {
			r, err := secrets.Restore(ctx, s.Session, from, replace)
			if err != nil {
				return err
			}
			text := fmt.Sprintf("%s is the newest copy in %s, digest %s", r.Path, r.From, r.Digest)
			if r.Aside != "" {
				text += "\nthe previous bundle is now " + r.Aside
			}
			a.ui.Result("restored", text, restored{r.Path, r.From, r.Digest, r.Aside})
			return nil
		}),
	})
	cmd.Flags().StringVar(&from, "from", secrets.FromBoth,
		"read the copy only from store (the estate's bucket) or replica")
	completes(cmd, "from", secrets.FromStore, secrets.FromReplica)
	cmd.Flags().BoolVar(&replace, "replace", false, "replace an existing secrets bundle, and keep it under another name")
	return a.reports(cmd)
}

func (a *app) secretsRotateCommand() *cobra.Command {
	return a.converges(env(&cobra.Command{
		Use:   "rotate-ca ENV",
		Short: "Replace the Talos and Kubernetes certificate authorities",
		Long: `Replace the Talos and Kubernetes certificate authorities, so that every old talosconfig
and kubeconfig stops working. The new authorities are saved in the secrets bundle before
any node changes.

All nodes are reconfigured four times, the control plane nodes one at a time. In the
process, they start to trust the new authorities, get certificates from them, and stop
trusting the old ones. No node reboots. You can interrupt or kill the command at any
time: run it again, and it continues.`,
		Annotations: map[string]string{streams: "yes"},
		Example:     "  bastide secrets rotate-ca envs/staging",
		RunE: a.with(session.Config{Writes: true, Patience: longWait}, func(ctx context.Context, s operation.Env) error {
			r, done, err := rotate.Run(ctx, s, a.ui.Brief)
			if err = a.verdict(r, err); err == nil && done {
				a.ignoreKeys(s.Estate.Dir)
				a.ui.Notice("the certificate authorities are new. Store " + s.Vault().Path +
					" where the old one was, give it to your colleagues, and " +
					renewCredentials.Text)
			}
			return err
		}),
	}))
}
