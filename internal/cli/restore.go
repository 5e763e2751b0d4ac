package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/command/restore"
	"bastide/internal/command/restore/live"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
	"bastide/internal/ui"
)

const restoreHelp = `Restore lost data. If bastide status detects a loss, it prints the exact command to run.

  a claim's data        bastide restore ENV --namespace NAME --claim CLAIM
  an older file         bastide restore ENV -n NAME --claim CLAIM --as OTHER
  a deleted namespace   bastide restore ENV --namespace NAME
  a managed database    bastide restore ENV --database NAME
  the whole cluster     bastide restore ENV --point latest
  a lost etcd quorum    bastide restore ENV
  an older etcd state   bastide restore ENV --at TIME
  a lost region         bastide restore ENV --rebuild BUCKET

Restoring the whole cluster powers the workers off. The two etcd cases restore no volumes
or databases. Before restore replaces data, it asks for the estate's name and saves that
data. If you interrupt it, run it again, and it continues.`

// restorer runs restore for the scope that its flags name.
type restorer struct {
	*app
	options                restore.Options
	live                   live.Options
	onlyPrint, showSecrets bool
	holdAddOns             bool
}

func (a *app) restoreCommand() *cobra.Command {
	r := &restorer{app: a}
	r.options.Changes, r.live.Changes = r.showChanges, r.showChanges
	r.options.Restored = func(done restore.Restored) { a.ui.Result("restored", describeRestored(done), done) }
	r.options.CameBack = func() {
		a.ui.Result("came-back",
			"the cluster recovered with its own data, so nothing was restored; to roll it back to an etcd snapshot, "+
				"name one with --snapshot", nil)
	}
	cmd := a.converges(env(&cobra.Command{
		Use:         "restore ENV",
		Short:       "Restore a namespace, volumes, a database or the whole cluster",
		Long:        restoreHelp,
		Annotations: map[string]string{streams: "yes"},
		Example: "  bastide restore envs/staging --database app --at 2026-12-24T12:00\n" +
			"  bastide restore envs/staging --point 2026-12-24T06:00:00Z --from replica",
		RunE: r.run,
	}))
	r.addFlags(cmd)
	return cmd
}

func (r *restorer) run(cmd *cobra.Command, args []string) error {
	scope, err := checkRestoreFlags(cmd.Flags())
	if err != nil {
		return err
	}
	r.live.Choice = r.options.Choice
	r.options.Confirmed = r.typed != ""
	if cmd.Flags().Changed("hold-add-ons") {
		r.options.HoldAddOns = &r.holdAddOns
	}
	config, job := r.jobOf(scope)
	return r.in(cmd.Context(), args[0], config, job)
}

func (r *restorer) jobOf(scope restoreScope) (session.Config, func(context.Context, operation.Env) error) {
	switch scope {
	case ofNamespace:
		return changesPoints, r.namespace
	case ofClaims:
		return changesPoints, r.claims
	case ofDatabase:
		return changesPoints, r.database
	}
	return session.Config{Need: estate.Restoring, Writes: true, Patience: longWait}, r.cluster
}

func (r *restorer) cluster(ctx context.Context, s operation.Env) error {
	for _, node := range r.options.Lost { // restore announces its own, shorter wait for these
		r.waiting.Store(node, true)
	}
	return r.verdict(restore.Run(ctx, s, r.options))
}

func (r *restorer) namespace(ctx context.Context, s operation.Env) error {
	if !r.onlyPrint {
		return r.showNamespaceRestored(live.Namespace(ctx, s, r.live))
	}
	text, err := live.NamespaceYAML(ctx, s, r.live, r.showSecrets)
	if err != nil {
		return err
	}
	return r.ui.Reveal("namespace", r.live.Namespace, text)
}

func (r *restorer) claims(ctx context.Context, s operation.Env) error {
	done, err := live.Claims(ctx, s, r.live)
	if done.WithNamespace != nil {
		err = cmp.Or(r.showNamespaceRestored(*done.WithNamespace, nil), err)
	}
	if err == nil {
		r.ui.Result("claims-restored", describeClaimsRestored(done), done)
		showFenced(r.ui, done.Fenced)
	}
	return err
}

func (r *restorer) database(ctx context.Context, s operation.Env) error {
	done, err := restore.Database(ctx, s, r.options)
	if err == nil {
		r.ui.Result("database-restored", describeDatabaseRestored(done), done)
	}
	return err
}

func (r *restorer) showChanges(changes []restore.Change) {
	t := ui.Table{Kind: "restore-changes", Columns: []string{"what", "data afterwards", "meanwhile"}}
	var notes []string
	for _, c := range changes {
		t.Rows = append(t.Rows, []string{c.What, c.Afterwards, c.Meanwhile})
		if c.Note != "" {
			notes = append(notes, fmt.Sprintf("%s: %s", c.What, c.Note))
		}
	}
	if r.output != "json" {
		r.prose("")
	}
	r.ui.Table(t)
	for _, note := range notes {
		r.ui.Notice(note)
	}
}

// printedResume returns the command that continues, unless it is that of a restore which was not recorded. Such a
// restore has changed nothing, and its command would begin another one each time it is pasted. Scripts run it at once,
// so JSON still contains it.
func printedResume(command, format string) string {
	beginsRestore := strings.HasPrefix(command, "bastide restore ") && !strings.Contains(command, " --continue")
	if beginsRestore && format != "json" {
		return ""
	}
	return command
}
