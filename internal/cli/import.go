package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"bastide/internal/operation"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/ui"
)

type importOperation struct {
	*app
	yes, dry bool
	chosen   map[string]string
	last     session.Import
}

func (a *app) importCommand() *cobra.Command {
	r := &importOperation{app: a}
	cmd := env(&cobra.Command{
		Use:   "import ENV",
		Short: "Take over a cluster that OpenTofu or a person created",
		Long: `Take over a cluster that OpenTofu or a person created. import finds the resources that
the file describes and reads the nodes. It shows the matches, what it leaves alone, and
what up would do afterwards. Then it asks. It only adds tags: it deletes, replaces and
restarts nothing. If it is interrupted, run it again.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide import envs/staging --dry-run
  bastide import envs/staging
  bastide import envs/staging --match edge-ip/staging-edge=none`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.in(cmd.Context(), args[0], session.Config{Writes: !r.dry}, r.run)
		},
	})
	cmd.Flags().BoolVarP(&r.yes, "yes", "y", false, "do not ask")
	cmd.Flags().BoolVar(&r.dry, "dry-run", false, "only show; a key that can only read is enough")
	cmd.Flags().StringToStringVar(&r.chosen, "match", nil, "the resource of a step, as `STEP=ID`, where import cannot tell")
	completes(cmd, "match") // no names of files
	return cmd
}

func (r *importOperation) run(ctx context.Context, s *session.Session) error {
	if r.dry {
		p, err := r.propose(ctx, s)
		if err != nil {
			return err
		}
		p.Show()
		return r.last.Refusal
	}
	err := r.change(ctx, s, func(ctx context.Context) (operation.Proposal, error) { return r.propose(ctx, s) })
	if n := len(r.last.Matches); err == nil && n > 0 {
		r.ui.Result("imported", fmt.Sprintf(afterImport, ui.Plural(n, "resource", "resources"), s.Estate.Name, s.Path()), map[string]int{"resources": n})
	}
	return err
}

const afterImport = `imported %s into %s
if OpenTofu created them, do not run tofu apply or tofu destroy again; make it forget them, in each root:
  tofu state pull > before-import.tfstate
  tofu state rm $(tofu state list)
if a root also has resources that were left alone, name only the imported ones instead
then delete the blocks of the imported resources, and run:
  bastide etcd snapshot %s
  bastide up %[3]s`

func (r *importOperation) propose(ctx context.Context, s *session.Session) (operation.Proposal, error) {
	if err := s.AskPrices(ctx); err != nil {
		return operation.Proposal{}, err
	}
	i, err := s.PlanImport(ctx, r.chosen)
	r.last = i
	flags := ""
	for _, step := range slices.Sorted(maps.Keys(r.chosen)) {
		flags += " --match " + shell.Word(step+"="+r.chosen[step])
	}
	return operation.Proposal{
		Title: "import " + s.Estate.Name, Plan: i.Plan(), Flags: flags,
		Show:  func() { r.showImport(s, i) },
		Check: func(context.Context) error { return i.Refusal },
		Ask:   r.asks(r.yes, "Add the estate's tags to the matches? From then on, up can change them and destroy can delete them."),
		Carry: func(ctx context.Context, report func(run.Event)) error { return s.Import(ctx, i, report) },
	}, err
}

func (a *app) showImport(s *session.Session, i session.Import) {
	matches := ui.Table{Title: "matches", Columns: []string{"step", "name", "ID", "why"}, Empty: "nothing to import"}
	for _, m := range i.Matches {
		matches.Rows = append(matches.Rows, []string{m.Step, m.Name, m.ID, m.Why})
	}
	rest := ui.Table{Title: "\nleft alone", Columns: []string{"kind", "name", "ID", "why"}, Empty: "nothing"}
	for _, r := range i.LeftAlone {
		rest.Rows = append(rest.Rows, []string{string(r.Kind), r.Name, r.ID, r.Why})
	}
	if i.After == nil {
		a.ui.Tables("import", i.Import, matches, rest)
		return
	}
	a.ui.Tables("import", i.Import, matches, rest, ui.Table{Title: "\nwhat up would do after the import"})
	a.show(s, i.After, i.After.Plan())
}
