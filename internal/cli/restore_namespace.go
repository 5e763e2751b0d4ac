package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/operation/restore"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
)

// restoresNamespace gives restore the flags for one namespace. With --namespace it never restores the whole cluster,
// not even if the value is empty.
func (a *app) restoresNamespace(cmd *cobra.Command, o *restore.Options) *cobra.Command {
	var onlyPrint, showSecrets bool
	flags := cmd.Flags()
	flags.StringVarP(&o.Namespace, "namespace", "n", "",
		"create only what this namespace lacks, while the cluster goes on")
	completes(cmd, "namespace")
	flags.BoolVar(&o.Partial, "partial", false,
		"with --namespace, --point or --database: go on if some of it cannot come back")
	flags.BoolVar(&onlyPrint, "print", false, "with --namespace: print its objects, and change nothing")
	flags.BoolVar(&showSecrets, "show-secrets", false, "with --print: show the values of Secrets")
	whole := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		const what = "nothing was restored"
		switch one := flags.Changed("namespace"); {
		case flags.Changed("point") && o.Point == "":
			return outcome.Refuse(what, "--point is empty",
				advice.Sayf("give it an ID from `%s`", advice.Bastide("backup", "list", advice.Env)))
		case flags.Changed("rebuild") && (one || strings.Trim(o.Rebuild, "/") == ""):
			return outcome.Refuse(what, "--rebuild is for the whole estate, and needs the name of its old bucket",
				"give it that name, and leave out --namespace")
		case !one && (o.Partial && o.Point+o.Rebuild == "" || onlyPrint || showSecrets):
			return outcome.Refuse(what, "--print, --show-secrets and --partial are only for one namespace", "add --namespace")
		case !one:
			return whole(cmd, args)
		case len(o.Lost) > 0 || o.Unsaved:
			return outcome.Refuse(what, "--lost and --no-last-snapshot are only for the whole cluster", "leave them out")
		case showSecrets && !onlyPrint:
			return outcome.Refuse(what, "--show-secrets is only for --print", "add --print, or leave it out")
		}
		return a.in(cmd.Context(), args[0], session.Config{Need: estate.Running, Writes: true},
			func(ctx context.Context, s operation.Env) error {
				if !onlyPrint {
					return a.showNamespaceRestored(restore.Namespace(ctx, s, *o))
				}
				text, err := restore.NamespaceYAML(ctx, s, *o, showSecrets)
				if err != nil {
					return err
				}
				return a.ui.Reveal("namespace", o.Namespace, text)
			})
	}
	return cmd
}

func (a *app) showNamespaceRestored(r restore.NamespaceRestored, err error) error {
	if err != nil {
		return err
	}
	text := fmt.Sprintf("restored %s from the snapshot %s; objects: %d, claims with their data: %d",
		r.Namespace, r.Snapshot, r.Objects, r.Volumes)
	if r.Unchanged {
		text = fmt.Sprintf("nothing to restore in %s from the snapshot %s; for an earlier one, add --at or --snapshot",
			r.Namespace, r.Snapshot)
	}
	if len(r.Empty) > 0 {
		text += "; empty claims: " + strings.Join(r.Empty, ", ")
	}
	if len(r.Gone) > 0 {
		text += "\nwarning: something has deleted these again: " + strings.Join(r.Gone, ", ")
	}
	if r.Unchecked != "" {
		text += "\nnot checked: whether the objects are there: " + r.Unchecked
	}
	if r.Volumes > 0 {
		text += "\nnot checked: the content of the volumes"
	}
	if len(r.NewPorts) > 0 {
		a.ui.Notice("these Services have other node ports, because theirs were taken: " + strings.Join(r.NewPorts, ", "))
	}
	for _, line := range r.Refused {
		a.ui.Notice("left out: " + line)
	}
	a.ui.Result("namespace-restored", text, r)
	return nil
}
