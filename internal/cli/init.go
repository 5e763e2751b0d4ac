package cli

import (
	"context"
	"fmt"
	"os"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"bastide/internal/command/wizard"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/outcome/words"
)

// initialized is the JSON output of init.
type initialized struct {
	Estate       string          `json:"estate"`
	Files        []wizard.File   `json:"files"`
	Placeholders estate.Problems `json:"placeholders"`
	Inherited    estate.Problems `json:"inherited,omitempty"`
	Next         []string        `json:"next"`
}

func init() { add("start", (*app).initCommand) }

func (a *app) initCommand() *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "init DIR",
		Args:  cobra.ExactArgs(1),
		Short: "Create an environment: an estate file, keys and secrets",
		Long: `Ask for a preset and the settings that it leaves open, and write a new environment: a commented estate.yaml, its
schema for your editor, an age key, the secrets bundle and a .gitignore. init skips the
questions that you answer with flags. It overwrites no files, and changes nothing at
Scaleway.

The new file enables backups (restore points), and the maintenance pod, which takes them
and sends alerts. The URLs for --alerts and --heartbeat are secret, so init stores them
in values.age.

With an API key, init offers your projects and SSH keys, and the zones and Instance
types that are available to your account. Without one, it can write placeholders for the
project and your IP address, which are enough for rehearsals. If this machine is online,
init looks up the newest patch releases of Talos and Kubernetes.

With --extends, init writes a second environment without asking questions. That
environment gets its own keys, secrets bundle, names and versions, and inherits the rest
from the base. init lists the inherited settings that you should review. --name,
--project, --admin and --ssh-key override the base.`,
		Example: `  bastide init envs/staging
  bastide init demo --yes --preset single
  bastide init envs/staging --extends envs/prod
  bastide init poc --yes --from public --zone nl-ams-1 --admin 198.51.100.7
  bastide init shop --yes --host app.example.org --tenant acme`,
		RunE: func(cmd *cobra.Command, args []string) error { return a.initialize(cmd, args[0], yes) },
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask questions; use the default for each setting without a flag")
	cmd.Flags().String("extends", "", "environment or base file from which to inherit everything except keys and names")
	for _, s := range wizard.Settings {
		cmd.Flags().String(s.Flag, "", s.Usage)
		if s.Flag != "ssh-key" { // that one completes names of files
			completes(cmd, s.Flag, s.Values...)
		}
	}
	cmd.Flag("admin").Value = commaList{cmd.Flag("admin").Value}
	return a.reports(cmd)
}

func (a *app) initialize(cmd *cobra.Command, dir string, yes bool) error {
	c := wizard.Config{Dir: dir, Home: a.getenv("HOME"), Given: map[string]string{}, Notice: a.ui.Notice}
	c.LookupEnv = os.LookupEnv
	c.API.UserAgent = "bastide/" + Version
	for _, s := range wizard.Settings {
		if f := cmd.Flag(s.Flag); f.Changed {
			c.Given[s.Flag] = f.Value.String()
		}
	}
	c.Extends = cmd.Flag("extends").Value.String()
	if c.Extends == "" && cmd.Flag("extends").Changed {
		return outcome.Refuse("nothing was done", "--extends is empty", "name the folder of an environment, or a base file")
	}
	if !yes && c.Extends == "" {
		if !a.questions().Interactive() {
			return outcome.Refuse("nothing was done", "there is no terminal for the prompt",
				advice.Sayf("run the command again with --yes; `%s` lists the defaults and their flags",
					advice.Bastide("init", "--help")))
		}
		c.Ask = a.questions().Choose
		a.ui.Notice("type the number of a choice or your own value; press Enter for the default in brackets")
	}
	r, err := wizard.Run(cmd.Context(), c)
	if err == nil {
		a.showProject(cmd.Context(), r.Estate)
		a.showEnvironment(dir, r)
	}
	return err
}

func (a *app) showProject(ctx context.Context, e *estate.Estate) {
	operation.ShowProject(ctx, e, "bastide/"+Version, a.ui.Notice)
}

func (a *app) showEnvironment(dir string, r *wizard.Result) {
	e := r.Estate
	a.showWarnings(e)
	doc := initialized{Estate: e.Name, Files: r.Files, Placeholders: append(estate.Problems{}, e.Placeholders()...)}
	var text strings.Builder
	out := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintf(out, "\n%s is a %s estate of %s in %s\n%s\n\n", e.Name, e.Network.Mode,
		words.Count(len(e.Nodes()), "node"),
		e.Scaleway.Zones[0], r.Bill.Sentence())
	for _, f := range r.Files {
		done := "wrote"
		if f.Kept {
			done = "kept"
		}
		fmt.Fprintf(out, "  %s\t%s\t%s\n", done, f.Path, f.What)
	}
	if e.TakesPoints() && e.Maintenance.InCluster {
		_, _ = fmt.Fprintln(out, "\nthe cluster will back up etcd and your volumes automatically")
	} else if e.TakesPoints() {
		_, _ = fmt.Fprintln(out, "\nvolumes are backed up only while bastide maintain runs")
	}
	doc.Inherited = r.Inherited
	if len(doc.Inherited) > 0 {
		_, _ = fmt.Fprintf(out, "\n%s takes these from its base; check them in its file before you commit it:\n", e.Name)
	}
	for _, p := range doc.Inherited {
		_, _ = fmt.Fprintf(out, "  %s\t%s\n", p.Path, p.Why)
	}
	if len(doc.Placeholders) > 0 {
		fmt.Fprintln(out, "\nyou can rehearse now; for a real account, replace each PLACEHOLDER in the file:")
	}
	for _, p := range doc.Placeholders {
		fmt.Fprintf(out, "  %s\t%s\n", p.Path, p.Hint)
	}
	env := shell.Path(dir)
	_, _ = fmt.Fprint(out, "\nnext:")
	next := func(command, effect string) {
		doc.Next = append(doc.Next, command)
		_, _ = fmt.Fprintf(out, "\n  %s\t# %s", command, effect)
	}
	next("bastide rehearse "+env, "try it in a simulated region, for free")
	next("bastide iam "+env+" cluster", "print the commands that create its API keys")
	for _, name := range r.Unset() {
		next(advice.Fill(advice.Bastide("secrets", "set", advice.Env, name).String(), env), "store this URL")
	}
	next("bastide probe "+env, "test bastide's assumptions about Scaleway")
	next("bastide up "+env, "see the plan, and create it at Scaleway")
	_ = out.Flush() // into memory
	a.ui.Result("initialized", text.String(), doc)
}
