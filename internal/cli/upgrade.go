package cli

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/session"
	"bastide/internal/talos"
)

func (a *app) upgradeCommand() *cobra.Command {
	var yes, verbose bool
	var drain time.Duration
	var to string
	var skip []string
	cmd := env(&cobra.Command{
		Use:   "upgrade ENV",
		Short: "Upgrade Talos and Kubernetes on the running nodes",
		Long: `Bring the running cluster to the versions in the file: talos.version, talos.extensions and
kubernetes.version. upgrade first does what up does. Then it upgrades Talos on one node at a
time: it pulls the image, evicts the pods, installs, reboots, and goes on when the node works
again. If it does not, upgrade stops and prints the way back to the old system.
Kubernetes gets one minor version after the other: first the API servers, one at a time, and
the kubelets last. You can stop or kill upgrade at any moment: run it again and it continues.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide upgrade envs/staging
  bastide upgrade envs/staging --to 1.37.1`,
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, name := range skip {
				if !slices.Contains(talos.UpgradeChecks(), name) {
					return outcome.Refuse("there is no check "+name, "", "skip one of "+strings.Join(talos.UpgradeChecks(), ", "))
				}
			}
			edit, err := a.setVersion(args[0], to)
			if err != nil {
				return err
			}
			c := session.Config{Writes: true, Upgrade: true, SkipChecks: skip, Drain: drain, Patience: 3 * time.Minute}
			r := &upOperation{app: a, title: "upgrade", yes: yes}
			err = a.with(c, func(ctx context.Context, s *session.Session) error { return r.run(ctx, s, verbose) })(cmd, args)
			if to != "" && a.unbegun(err) {
				err = a.undo(edit, to, err)
			}
			return err
		},
	})
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	cmd.Flags().BoolVar(&verbose, "verbose", false, "also list the checks that passed")
	cmd.Flags().DurationVar(&drain, "drain-timeout", 10*time.Minute, "time to evict the pods of a node")
	cmd.Flags().StringVar(&to, "to", "", "first write this version of Kubernetes (1.36.3) or Talos (v1.14.1) into the file")
	cmd.Flags().StringSliceVar(&skip, "skip-check", nil, "upgrade without a check: "+strings.Join(talos.UpgradeChecks(), ", "))
	completes(cmd, "to") // no names of files
	completes(cmd, "skip-check", talos.UpgradeChecks()...)
	return a.reports(cmd)
}

// setVersion writes a version into the file, if there is one.
func (a *app) setVersion(env, version string) (estate.Edit, error) {
	if version == "" {
		return estate.Edit{}, nil
	}
	edit, err := estate.SetVersion(env, version)
	if err != nil {
		return edit, outcome.Refuse(version+" was not written into the file", "", "").Because(err)
	}
	a.ui.Notice("the version in " + edit.File + " is " + version + " now")
	return edit, nil
}

// unbegun says that an upgrade ended before it changed anything: it was refused, declined or interrupted, or
// the nodes could not pull the images.
func (a *app) unbegun(err error) bool {
	code := outcome.CodeOf(err)
	return err != nil && a.resume == "" && code != outcome.Failed || code == outcome.Refused && errors.Is(err, talos.ErrNotPulled)
}

// undo writes the old version back into the file.
func (a *app) undo(edit estate.Edit, to string, because error) error {
	undone, err := edit.Undo()
	if undone {
		a.ui.Notice(edit.File + " has its old version again, because the upgrade changed nothing")
		if a.resume != "" {
			a.resume += " --to " + shell.Word(to)
		}
	}
	return errors.Join(because, err)
}
