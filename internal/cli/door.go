package cli

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/command/access"
	"bastide/internal/command/access/configfile"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/outcome/words"
	"bastide/internal/session"
	"bastide/internal/sim/program"
	"bastide/internal/ui"
)

func init() { add("access", (*app).doorCommand, (*app).kubeconfigCommand, (*app).talosconfigCommand) }

var doorConfig = session.Config{Need: estate.Door, Quiet: true}

func (a *app) doorCommand() *cobra.Command {
	var stay, sweep bool
	var port uint16
	var database access.Database
	cmd := &cobra.Command{
		Use:   "door ENV [-- COMMAND [ARGS...]]",
		Short: "Run a command or shell with access to the nodes, or keep a port open",
		Long: `Run a command with access to the nodes. door connects to a private estate through the
gateway's SSH bastion, and to a public estate directly. It sets KUBECONFIG, TALOSCONFIG
and BASTIDE_ESTATE for the command, and HTTPS_PROXY if there is a bastion, so that
kubectl and talosctl work unchanged. Access ends when the command exits, and door
returns the command's exit code.

Without a command, door starts your shell, with the estate's name in its prompt.

With --stay, door serves the Kubernetes and Talos APIs on a fixed port of 127.0.0.1
until you stop it. It writes a kubeconfig and a talosconfig to ENV/.bastide/door, for
k9s, an IDE or another terminal. These files work only through this door, and remain
valid the next time you open it.

With --database, door also forwards a local port to the managed PostgreSQL database. It
sets PGHOST, PGPASSWORD and the other variables that psql and pg_dump use to log in.
With --stay, it prints the address and the name of a password file instead, for a
graphical client. The port is the same each time. If it is taken, a command gets a free
one, unless you have set --database-port.

With --sweep, door opens nothing. It removes the addresses that commands have admitted
with admin.admitCaller, because a command that is killed leaves its address behind.

You can pass a node name to talosctl -n in door's shell, on door's command line, and
with --stay.

door looks for the command in PATH, and then in the folder set in BASTIDE_TOOLS, or in
~/.cache/bastide/bin, where "make tools" installs kubectl and talosctl.`,
		Example: `  bastide door envs/staging -- kubectl get nodes -o wide
  bastide door envs/staging -- talosctl -n staging-cp-1 dashboard
  bastide door envs/staging --database app -- psql
  bastide door envs/staging --database app --stay
  bastide door envs/staging
  bastide door envs/staging --stay`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			chosen := cmd.Flags().Changed("port")
			wrong := checkDatabaseFlags(cmd, database)
			switch dash := cmd.ArgsLenAtDash(); {
			case dash == 0 || len(args) > 1 && dash != 1:
				return errNoDashes
			case wrong != nil:
				return wrong
			case sweep && len(args) > 1:
				return outcome.Refuse("--sweep runs no command", "it only shuts the door", "omit --sweep, or the command")
			case sweep:
				return a.in(cmd.Context(), args[0], doorConfig, func(ctx context.Context, s operation.Env) error {
					return sweepCallers(ctx, a, s)
				})
			case chosen && port == 0:
				return outcome.Refuse("--port 0 is not possible", "the door's files need a fixed port",
					"give one from 1024 to 65535, or omit --port")
			case (stay || chosen) && len(args) > 1:
				return outcome.Refuse("a door with a fixed port runs no command", "it stays open for other programs",
					"omit --stay and --port, or the command")
			case stay || chosen:
				return a.in(cmd.Context(), args[0], doorConfig, func(ctx context.Context, s operation.Env) error {
					return a.stay(ctx, s, port, database)
				})
			}
			return enterDoor(cmd.Context(), a, args[0], database, args[1:])
		},
	}
	cmd.Flags().BoolVar(&stay, "stay", false, "keep the door open on a fixed port, until you stop it")
	cmd.Flags().Uint16Var(&port, "port",
		0, "like --stay, but on this port (default: between 20000 and 29999, derived from the estate's project and name)")
	cmd.Flags().StringVar(&database.Name, "database", "", "give the command a login for this database")
	cmd.Flags().StringVar(&database.User, "user", "", "log in as this database user (default: the most privileged one)")
	cmd.Flags().Uint16Var(&database.Port, "database-port", 0,
		"local port of the database (default: between 10000 and 19999, derived from the estate's project and name)")
	cmd.Flags().BoolVar(&sweep, "sweep", false, "remove the addresses that killed commands have left admitted")
	for _, other := range []string{"stay", "port", "database"} {
		cmd.MarkFlagsMutuallyExclusive("sweep", other)
	}
	return cmd
}

// enterDoor runs a command behind the door of an environment, and ends with the command's exit code.
func enterDoor(ctx context.Context, a *app, path string, database access.Database, argv []string) error {
	if err := addTools(); err != nil {
		return err
	}

	return a.in(ctx, path, doorConfig, func(ctx context.Context, s operation.Env) error {
		code, err := access.Enter(ctx, s.Session, database, argv, a.In, a.Out, a.Err)
		if err != nil {
			return err
		}
		if code != 0 {
			return exit(code)
		}
		return nil
	})
}

func checkDatabaseFlags(cmd *cobra.Command, d access.Database) error {
	switch given := cmd.Flags().Changed; {
	case d.Name == "" && (given("database") || given("user") || given("database-port")):
		return outcome.Refuse("the name of the database is missing", "a login is for one database", "give it with --database")
	case d.User == "" && given("user"):
		return outcome.Refuse("--user is empty", "the default user may have more rights than you want",
			"name a user, or omit --user")
	case d.Port == 0 && given("database-port"):
		return outcome.Refuse("--database-port 0 is not possible", "the option sets a fixed port",
			"give one from 1024 to 65535, or omit --database-port")
	}
	return nil
}

// stay keeps a door open, and says how to use it.
func (a *app) stay(ctx context.Context, s operation.Env, port uint16, database access.Database) error {
	ctx, stop := a.hangUp.outliveTerminal(ctx) // to close Talos's API again
	defer stop()
	return access.Stay(ctx, s.Session, port, database, func(open access.Open) {
		if db := open.Database; db != nil {
			a.ui.Notice("the database " + db.Name + " is at " + db.Address + " for the user " + db.User +
				", with SSL mode require; the password is the last field in " + db.PasswordFile)
		}
		a.ui.Notice("the door to " + s.Estate.Name + " is open at " + open.Address +
			" until you press Ctrl-C; in another terminal, run:")
		a.ui.Verbatim("door",
			strings.TrimSpace(shell.Exports([]string{"KUBECONFIG=" + open.Kubeconfig, "TALOSCONFIG=" + open.Talosconfig})), open)
	})
}

var errNoDashes = outcome.Refuse("-- is missing before the command",
	"the environment and bastide's options come before --, and the command with its own after it",
	advice.Sayf("write `%s`", advice.Bastide("door", advice.Env, "--", "COMMAND")))

// addTools appends the folder of `make tools` to PATH, for the command and its children.
func addTools() error {
	dir := program.Dir(os.Getenv)
	if dir == "" {
		return nil
	}
	return os.Setenv("PATH", strings.TrimPrefix(os.Getenv("PATH")+string(filepath.ListSeparator)+dir, string(filepath.ListSeparator)))
}

func (a *app) kubeconfigCommand() *cobra.Command {
	var oidc bool
	cmd := a.credentialCommand("kubeconfig", "kubectl", configfile.Kubeconfig,
		func(ctx context.Context, s *session.Session, life time.Duration) ([]byte, error) {
			if oidc {
				return access.OIDCKubeconfig(ctx, s)
			}
			return access.Kubeconfig(ctx, s, life)
		})
	cmd.Long += `

If the file sets kubernetes.publicApi, the kubeconfig points to the public endpoint
instead. It then works without bastide, from the addresses in
kubernetes.publicApi.cidrs.

With --oidc, the kubeconfig contains no secret, so you can give it to all users of the
provider in kubernetes.oidc. kubectl logs them in with the kubelogin plug-in.`
	cmd.Flags().BoolVar(&oidc, "oidc", false, "log in with OpenID Connect, instead of with your certificate")
	cmd.MarkFlagsMutuallyExclusive("oidc", "valid")
	return cmd
}

func (a *app) talosconfigCommand() *cobra.Command {
	return a.credentialCommand("talosconfig", "talosctl", configfile.Talosconfig, access.Talosconfig)
}

func (a *app) credentialCommand(name, program string, merge configfile.Merge,
	get func(context.Context, *session.Session, time.Duration) ([]byte, error)) *cobra.Command {
	var life time.Duration
	var out string
	cmd := env(&cobra.Command{
		Use:   name + " ENV",
		Short: "Write your " + name + ", which is secret",
		Long: `Write your ` + name + `, which is secret, to a file or to standard output.
The credentials come from the secrets bundle, or from your file in ENV/people, so no
node needs to be reachable. For a private estate, the result contains private addresses:
use it inside the private network, or run ` + program + ` with bastide door.`,
		Example: "  " + shell.Command("bastide", name, "envs/staging", "--out", name),
		RunE: a.with(session.Config{Need: estate.Door, Quiet: true}, func(ctx context.Context, s operation.Env) error {
			text, err := get(ctx, s.Session, life)
			if err != nil {
				return err
			}
			if out != "" {
				return credentialsFile{app: a, kind: name, out: out, merge: merge}.write(s.Estate, text)
			}

			if login, found := access.LoginOf(text); found {
				a.ui.Notice(name + " of " + s.Estate.Name + ": " + login.String())
			}
			return a.ui.Reveal(name, s.Estate.Name, string(text))
		}),
	})
	cmd.Flags().DurationVar(&life, "valid", access.CredentialLife, "how long the credential is valid")
	cmd.Flags().StringVar(&out, "out", "",
		"write to this file, readable only by you; other contexts in an existing file are kept")
	return cmd
}

// credentialsFile is the file that kubeconfig or talosconfig writes with --out.
type credentialsFile struct {
	app       *app
	kind, out string
	merge     configfile.Merge
}

// write merges credentials into the file, and says where it is and whose they are.
func (f credentialsFile) write(e *estate.Estate, text []byte) error {
	path, err := configfile.Absolute(f.out)
	if err != nil {
		return err
	}

	f.app.ignoreSecrets(e.Dir, path)
	merged, err := configfile.Write(path, text, f.merge)
	if err != nil {
		return err
	}

	result := f.kind + " of " + e.Name + ui.Mark(f.app.simulated.Load()) + " written to " + path
	if merged.Others > 0 {
		result += ", which keeps " + words.Count(merged.Others, "other context") +
			"; the current one is " + merged.Context
	}
	written := writtenCredentials{File: f.out, Path: path}
	if login, found := access.LoginOf(text); found {
		result += "\n" + login.String()
		written.User = login.User
		written.Expires = login.Expires
	}
	f.app.ui.Result("written", result, written)

	if whole, err := os.ReadFile(path); err == nil && access.HasAdmin(whole) && !access.HasAdmin(text) {
		f.app.Notice("another context in that file contains an admin's certificate; " +
			"to pass these credentials on, write them to a new file")
	}
	if !e.Public() && e.Kubernetes.PublicAPI == nil {
		f.app.Notice(advice.Sayf("it works only inside the private network; from elsewhere, use `%s`",
			advice.Bastide("door", advice.Env, "--stay")).Text)
	}
	return nil
}

// writtenCredentials is the JSON result of kubeconfig and talosconfig with --out.
type writtenCredentials struct {
	File    string    `json:"file"` // the value of --out
	Path    string    `json:"path"` // absolute
	User    string    `json:"user,omitempty"`
	Expires time.Time `json:"expires,omitzero"`
}
