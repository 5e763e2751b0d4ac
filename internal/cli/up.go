package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/command/up"
	"bastide/internal/command/upgrade"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/session"
)

func init() { add("create", (*app).planCommand, (*app).upCommand) }

func (a *app) upCommand() *cobra.Command {
	var o up.Options
	cmd := env(&cobra.Command{
		Use:   "up ENV",
		Short: "Create the estate, or change it to match the file",
		Long: `Create the estate, or change it to match the file. up shows the plan, and asks for
confirmation before it changes anything. Afterwards, it checks the running nodes. You
can interrupt or kill up at any time: run it again, and it continues.

With backups or a replica, up first copies the encrypted secrets bundle to the
estate's bucket and to the replica.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide up envs/staging
  bastide up envs/staging --yes
  bastide up envs/demo --ttl 4h`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("ttl") && o.TTL < time.Minute {
				return outcome.Refuse("nothing was done", "--ttl is less than a minute", "write a time such as 4h")
			}
			if cmd.Flags().Changed("try") && (o.Try < leastTry || o.Try > mostTry) {
				return outcome.Refuse(fmt.Sprintf("--try cannot be %s", o.Try), "",
					fmt.Sprintf("use a time between %s and %s, such as 2m", leastTry, mostTry))
			}
			if err := a.takeApproval(cmd, o.Approved); err != nil {
				return err
			}
			if cmd.Flags().Changed("disk-position") && (o.DiskPosition < 1 || len(o.Reinstall) == 0) {
				return outcome.Refuse("nothing was done", "--disk-position counts from 1, and needs --reinstall",
					"write for example --reinstall NODE --disk-position 2")
			}
			return a.in(cmd.Context(), args[0], session.Config{Writes: true, Patience: longWait, Approved: o.Approved != ""},
				func(ctx context.Context, s operation.Env) error {
					return a.verdict(up.Run(ctx, s, o))
				})
		},
	})
	cmd.Flags().StringVar(&o.Approved, "approved", "",
		"apply without confirmation, but only the plan with this ID (from plan --output markdown or json)")
	cmd.Flags().DurationVar(&o.Drain, "drain-timeout", 10*time.Minute,
		"how long to wait for a node to drain, and then again for the evicted workloads to be ready")
	cmd.Flags().DurationVar(&o.Try, "try", 0,
		"make nodes roll back a configuration change that does not work within this time, such as 2m")
	cmd.Flags().DurationVar(&o.TTL, "ttl", 0,
		"create a throwaway estate, which destroy --expired deletes after this time")
	cmd.Flags().BoolVar(&o.NewCluster, "new-cluster", false,
		"create an empty cluster even though etcd snapshots of an earlier cluster exist")
	cmd.Flags().StringSliceVar(&o.Reinstall, "reinstall", nil,
		"reinstall Talos on this Elastic Metal node, which erases all data on its disk")
	cmd.Flags().IntVar(&o.DiskPosition, "disk-position", 0,
		"with --reinstall: write Talos to this disk, counted from 1 in port order")
	cmd.Flags().StringSliceVar(&o.EraseDisks, "erase-disk", nil,
		"serial number of an Elastic Metal disk that bastide is allowed to erase when it installs Talos")
	cmd.Flags().StringSliceVar(&o.DeleteData, "delete-data", nil,
		"classes of data that up is allowed to delete, such as postgres,buckets,local")
	cmd.Flags().StringVar(&a.typed, "confirm", "", "confirm with the estate's name, instead of typing it at the prompt")
	choosesAddOns(cmd, &o)
	completes(cmd, "delete-data", up.DataClasses...)
	completesFrom(cmd, "reinstall", nodeNames)
	allowsOutdated(cmd, &o.AllowOutdated)
	skips(cmd, &o.SkipChecks, operation.DrainChecks())
	return a.converges(a.readmits(cmd))
}

// takeApproval lets the flag --approved answer the question.
func (a *app) takeApproval(cmd *cobra.Command, id string) error {
	if cmd.Flags().Changed("approved") && id == "" {
		return outcome.Refuse("nothing was done", "--approved is empty",
			advice.Sayf("give it the ID from an admin's `%s`; a reader's plan has none",
				advice.Bastide("plan", advice.Env, "--output", "markdown")))
	}
	a.yes = a.yes || id != ""
	return nil
}

// A node needs some time to work again after a change, and nobody wants to wait for hours.
const (
	leastTry = time.Minute
	mostTry  = time.Hour
)

func (a *app) planCommand() *cobra.Command {
	var exitCode, showSecrets bool
	var base string
	var o up.Options
	cmd := env(&cobra.Command{
		Use:   "plan ENV",
		Short: "Show what up would do, why, and what each step disrupts",
		Long: `Show what up would do, why, and what each step disrupts. plan changes nothing. Each new
node is summarised in one line; --verbose shows every step with all values. --output
markdown prints a comment for a pull request.

If up would refuse a step, the text shows only the refused steps, while JSON still
includes every step. If up could not start, plan exits with the same code as up: 3 if
you need to fix something first, 4 if something could not be read. If only this machine
or API key lacks something that up needs, such as an SSH key, plan just prints a
warning.

If the file requires an upgrade, the upgrade is shown as a second part, with its own ID.
With a reader's credentials, plan lists what it could not compare, and prints no ID.`,
		Example: `  bastide plan envs/staging
  bastide plan envs/staging --exit-code --output json
  bastide plan envs/staging --output markdown --report plan.html`,
		RunE: a.with(session.Config{Patience: shortWait}, func(ctx context.Context, s operation.Env) error {
			p, err := up.Plan(ctx, s, base, o)
			if showSecrets {
				err = errors.Join(err, revealPlan(a.ui, a.output, p))
			}
			if err == nil && exitCode && (p.NeedsConsent() || p.Held) {
				return exit(outcome.Changes)
			}
			return err
		}),
	})
	cmd.Flags().BoolVar(&exitCode, "exit-code", false, "exit with 2 if there are changes")
	cmd.Flags().BoolVar(&showSecrets, "show-secrets", false,
		"also print the changed values unmasked; reports, Markdown and JSON stay masked")
	cmd.Flags().StringVar(&base, "base", "",
		"for a reader: a copy of the environment before the change, to show how machine configurations change")
	cmd.Flags().StringSliceVar(&o.DeleteData, "delete-data", nil, "show the plan of up --delete-data with these classes")
	cmd.Flags().BoolVar(&o.NewCluster, "new-cluster", false, "show the plan of up --new-cluster")
	choosesAddOns(cmd, &o)
	allowsOutdated(cmd, &o.AllowOutdated)
	skips(cmd, &o.SkipChecks, operation.DrainChecks())
	completes(cmd, "delete-data", up.DataClasses...)
	return a.reports(a.plans(a.readmits(cmd)))
}

func init() { add("maintain", (*app).upgradeCommand) }

func (a *app) upgradeCommand() *cobra.Command {
	var o upgrade.Options
	cmd := env(&cobra.Command{
		Use:   "upgrade ENV",
		Short: "Upgrade Talos and Kubernetes on the running nodes",
		Long: `Upgrade the running cluster to the versions in the file: talos.version, talos.extensions
and kubernetes.version. upgrade first applies the file as up does.

Talos is then upgraded on one node at a time: upgrade pulls the image, drains the node,
installs the image, reboots, and waits until the node is healthy. If the node does not
recover, upgrade stops and prints how to roll it back.

Kubernetes is upgraded one minor version at a time. The API servers come first, one by
one, and the kubelets last.

You can interrupt or kill upgrade at any time: run it again, and it continues.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide upgrade envs/staging
  bastide upgrade envs/staging --to 1.37.1`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := a.takeApproval(cmd, o.Approved); err != nil {
				return err
			}
			dry := operation.IsDryRun(cmd.Context())
			if err := refuseEdit(args[0], o, dry); err != nil {
				return err
			}
			edit, err := a.setVersion(args[0], o.To, dry)
			if err != nil {
				return err
			}

			config := session.Config{Need: estate.Restoring, Writes: true, Patience: longWait, Approved: o.Approved != ""}
			if dry && o.To != "" {
				config.Draft = &edit
			}
			err = a.in(cmd.Context(), args[0], config,
				func(ctx context.Context, s operation.Env) error {
					if err := s.Estate.RefuseUnmentioned(); err != nil {
						return err
					}
					return a.verdict(upgrade.Run(ctx, s, o))
				})
			if o.To != "" && !dry && a.unbegun(err) {
				err = a.undo(edit, o.To, err)
			}
			return err
		},
	})
	cmd.Flags().DurationVar(&o.Drain, "drain-timeout", 10*time.Minute,
		"how long to wait for a node to drain, and then again for the evicted workloads to be ready")
	cmd.Flags().StringVar(&o.Approved, "approved", "",
		"run without confirmation, but only the upgrade with this ID (from plan --output markdown or json)")
	cmd.Flags().StringVar(&o.To, "to", "",
		"first write this version of Kubernetes (1.36.3) or Talos (v1.14.2) into the file")
	cmd.Flags().BoolVar(&o.AllowUnknown, "allow-unknown-version", false,
		"upgrade even if this bastide release does not know the Talos version in the file")
	completes(cmd, "to") // no names of files
	allowsOutdated(cmd, &o.AllowOutdated)
	skips(cmd, &o.SkipChecks, upgrade.Checks())
	return a.converges(cmd)
}

// setVersion writes a version into the file, if there is one. A dry run only drafts the edit.
func (a *app) setVersion(env, version string, dry bool) (estate.Edit, error) {
	if version == "" {
		return estate.Edit{}, nil
	}

	set := estate.SetVersion
	if dry {
		set = estate.DraftVersion
	}
	edit, err := set(env, version)
	if err != nil {
		return edit, outcome.Refuse(version+" was not written into the file", "", "").Because(err)
	}
	if !dry {
		a.ui.Notice("the version in " + edit.File + " is " + version + " now")
	}
	return edit, nil
}

// unbegun says that an upgrade ended before it changed anything: it was refused, declined or interrupted, or
// the nodes could not pull the images.
func (a *app) unbegun(err error) bool {
	code := outcome.CodeOf(err)
	return err != nil && a.resume == "" && code != outcome.Failed || code == outcome.Refused && upgrade.NotPulled(err)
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
