package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/scaleway/tofu"
	"bastide/internal/session"
)

func (a *app) exportCommand() *cobra.Command {
	var out string
	toTofu := env(&cobra.Command{
		Use:   "tofu ENV",
		Short: "Write the estate's cloud resources as configuration for OpenTofu",
		Long: `Write what exists of the estate at Scaleway as configuration for OpenTofu and the
official provider, with import blocks. The first tofu plan only imports.

The export changes nothing at Scaleway, holds no secret and overwrites no file. It
leaves out Talos, Kubernetes and what the cluster created, and says how to get those.`,
		Example: `  bastide export tofu envs/staging
  bastide export tofu envs/staging --out infrastructure/staging`,
		RunE: a.with(session.Config{Need: estate.Layout, Created: true}, func(ctx context.Context, s *session.Session) error {
			return a.exportTofu(ctx, s, cmp.Or(out, filepath.Join(s.Estate.Dir, "tofu")))
		}),
	})
	toTofu.Flags().StringVar(&out, "out", "", "write to this folder, which has to be new or empty (default: ENV/tofu)")
	_ = toTofu.MarkFlagDirname("out") // the flag exists
	cmd := &cobra.Command{Use: "export", Short: "Hand the estate over to another program"}
	cmd.AddCommand(toTofu)
	return cmd
}

func (a *app) exportTofu(ctx context.Context, s *session.Session, dir string) error {
	const elsewhere = "name a new folder with --out"
	if there, err := os.ReadDir(dir); len(there) > 0 {
		return outcome.Refuse(dir+" is not empty", "bastide overwrites no file, and OpenTofu reads all files of a folder together", elsewhere)
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return outcome.Refuse("cannot export to "+dir, err.Error(), elsewhere)
	}
	c, err := s.ExportTofu(ctx)
	if err != nil {
		return err
	}
	files, err := writeExport(dir, c.Files)
	if err != nil {
		for _, f := range files {
			_ = os.Remove(f) // so that the next run finds the folder empty
		}
		return outcome.Fail("the export was not written", err.Error(), elsewhere)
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

// writeExport returns the files that it created, also after an error.
func writeExport(dir string, files []tofu.File) (created []string, err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	for _, file := range files {
		f, err := os.OpenFile(filepath.Join(dir, file.Name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
		if err != nil {
			return created, err
		}
		created = append(created, f.Name())
		_, err = f.WriteString(file.Text)
		if err = errors.Join(err, f.Close()); err != nil {
			return created, err
		}
	}
	return created, nil
}
