package cli

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"bastide/internal/command/adopt"
	"bastide/internal/command/export"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/outcome/words"
	"bastide/internal/session"
	"bastide/internal/ui"
)

func init() { add("move", (*app).importCommand, (*app).exportCommand, (*app).gitopsCommand) }

func (a *app) importCommand() *cobra.Command {
	var o adopt.Options
	cmd := env(&cobra.Command{
		Use:   "import ENV",
		Short: "Take over a cluster that was created with OpenTofu or by hand",
		Long: `Take over a cluster that was created with OpenTofu or by hand. import finds the
resources that the file describes, and reads the nodes. It shows which resources match,
which it leaves alone, and what up would do afterwards, and asks for confirmation.

import only adds tags: it does not delete, replace or restart anything. If it is
interrupted, run it again.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide import envs/staging --dry-run
  bastide import envs/staging
  bastide import envs/staging --match edge-ip/staging-edge=none`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.in(cmd.Context(), args[0], session.Config{Writes: !o.Dry},
				func(ctx context.Context, s operation.Env) error {
					o.Show = func(i adopt.Import) { a.showImport(s, i) }
					n, err := adopt.Run(ctx, s, o)
					if err == nil && n > 0 {
						text := fmt.Sprintf(afterImport, words.Count(n, "resource"), s.Estate.Name,
							advice.Bastide("etcd", "snapshot", advice.Env), advice.Up())
						a.ui.Result("imported", text, map[string]int{"resources": n})
					}
					return err
				})
		},
	})
	cmd.Flags().BoolVar(&o.Dry, "dry-run", false, "only show what would be imported; a read-only API key is enough")
	cmd.Flags().StringToStringVar(&o.Chosen, "match", nil,
		"assign a resource to a step, as `STEP=ID`, if import cannot find the match itself")
	completes(cmd, "match") // no names of files
	return a.asks(a.plans(cmd))
}

const afterImport = `imported %s into %s
if OpenTofu created them, do not run tofu apply or tofu destroy again; make it forget them, in each root:
  tofu state pull > before-import.tfstate
  tofu state rm $(tofu state list)
if a root also has resources that were left alone, name only the imported ones instead
then delete the blocks of the imported resources, and run:
  %s
  %s`

func (a *app) showImport(s operation.Env, i adopt.Import) {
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
	s.Show(&operation.Survey{Survey: i.After, Planned: i.After.Plan()})
}

func (a *app) exportCommand() *cobra.Command {
	var out string
	toTofu := env(&cobra.Command{
		Use:   "tofu ENV",
		Short: "Export the estate's cloud resources as OpenTofu configuration",
		Long: `Export the estate's existing Scaleway resources as OpenTofu configuration for the
official provider, with import blocks. The first tofu plan contains only imports.

The export changes nothing at Scaleway, contains no secrets and overwrites no files. It
leaves out Talos, Kubernetes and the resources that the cluster created, and explains
how to get them.`,
		Example: `  bastide export tofu envs/staging
  bastide export tofu envs/staging --out infrastructure/staging`,
		RunE: a.with(session.Config{Need: estate.Layout}, func(ctx context.Context, s operation.Env) error {
			return a.exportTofu(ctx, s, cmp.Or(out, filepath.Join(s.Estate.Dir, "tofu")))
		}),
	})
	toTofu.Flags().StringVar(&out, "out", "", "write to this folder, which must be new or empty (default: ENV/tofu)")
	_ = toTofu.MarkFlagDirname("out") // the flag exists
	cmd := &cobra.Command{Use: "export", Short: "Hand the estate over to another program"}
	cmd.AddCommand(toTofu)
	return cmd
}

func (a *app) exportTofu(ctx context.Context, s operation.Env, dir string) error {
	c, files, err := export.Tofu(ctx, s.Session, dir)
	if err != nil {
		return err
	}
	a.ui.Result("export", fmt.Sprintf(`%d resources of %s are exported to %s.

%s
To take the resources over, check that the plan only imports, then apply it:

    tofu -chdir=%[5]s init
    tofu -chdir=%[5]s plan
    tofu -chdir=%[5]s apply`, c.Resources, s.Estate.Name, dir, c.Rest(s.Estate.Dir), shell.Path(dir)),
		map[string]any{"folder": dir, "files": files, "resources": c.Resources, "omitted": c.Omitted})
	return nil
}
