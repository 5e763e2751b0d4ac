package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/session"
)

func (a *app) nodeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "node",
		Short: "Reboot, reset, replace or cordon one node",
	}
	cmd.AddCommand(a.nodeRebootCommand(), a.nodeResetCommand(), a.nodeReplaceCommand(), a.nodeCordonCommand(true), a.nodeCordonCommand(false))
	return cmd
}

// oneNode wants ENV and NODE. If the node is missing, it lists those of the file.
func oneNode(cmd *cobra.Command, args []string) error {
	if len(args) != 1 {
		return cobra.ExactArgs(2)(cmd, args)
	}
	e, _, err := estate.LoadFor(args[0], estate.Layout)
	if err != nil { // it may be the node, without its environment
		return errors.New("name an environment and a node")
	}
	var names []string
	for _, n := range e.Nodes() {
		names = append(names, n.Name)
	}
	return errors.New("name a node: " + strings.Join(names, ", "))
}

func (a *app) nodeRebootCommand() *cobra.Command {
	return a.errandCommand(&cobra.Command{
		Use:   "reboot ENV NODE",
		Short: "Move a node's pods away, reboot it, and wait until it works",
		Long: `Move a node's pods away, reboot it, and wait until it works and takes pods again. A
control plane node reboots only if etcd keeps its quorum without it.`,
		Example: "  bastide node reboot envs/staging staging-cp-1",
	}, session.Reboot, "Reboot %s?")
}

func (a *app) nodeResetCommand() *cobra.Command {
	return a.errandCommand(&cobra.Command{
		Use:   "reset ENV NODE",
		Short: "Delete a node's data, except its configuration, and let it join again",
		Long: `Move a node's pods away, delete its data except its configuration and user volumes, reboot
it, and wait until it works and takes pods again. Its server, addresses and Kubernetes node
stay. A control plane node is reset only if all others are healthy. It joins etcd as a new
member and gets the data from them.`,
		Example: "  bastide node reset envs/staging staging-web-2",
	}, session.Reset, "Delete the data of %s and let it join again?")
}

func (a *app) errandCommand(cmd *cobra.Command, e session.Errand, question string) *cobra.Command {
	var yes bool
	var drain time.Duration
	cmd.Args, cmd.Annotations = oneNode, map[string]string{streams: "yes"}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, node := session.Config{Writes: true, Drain: drain, Patience: shortWait}, args[1]
		return a.with(c, func(ctx context.Context, s *session.Session) error {
			return a.change(ctx, s, func(ctx context.Context) (operation.Proposal, error) {
				v, err := s.Survey(ctx)
				if err != nil {
					return operation.Proposal{}, err
				}
				p, err := s.PlanErrand(ctx, v, e, node)
				return operation.Proposal{
					Title: cmd.Name() + " " + node, Plan: p, Flags: " " + shell.Word(node),
					Show:  func() { a.ui.Plan(p, nil) },
					Ask:   a.asks(yes, fmt.Sprintf(question, node)),
					Carry: func(ctx context.Context, report func(run.Event)) error { return s.Run(ctx, v, e, p, report) },
				}, err
			})
		})(cmd, args)
	}
	drainFlags(cmd, &yes, &drain)
	return cmd
}

func drainFlags(cmd *cobra.Command, yes *bool, drain *time.Duration) {
	cmd.Flags().BoolVarP(yes, "yes", "y", false, "do not ask")
	cmd.Flags().DurationVar(drain, "drain-timeout", 10*time.Minute, "time to evict the pods of the node")
}

func (a *app) nodeReplaceCommand() *cobra.Command {
	var yes, verbose bool
	var drain time.Duration
	cmd := &cobra.Command{
		Use:   "replace ENV NODE...",
		Args:  func(cmd *cobra.Command, args []string) error { return oneNode(cmd, args[:min(2, len(args))]) },
		Short: "Delete a node with its disks, and create it again",
		Long: `Move a node's pods away, delete its server with all disks, and do what up does, which
creates it again. A control plane node first leaves the load balancer and etcd, and only
if the others are healthy. This also replaces a node that is broken or gone. If several
nodes are down, name all of them.`,
		Annotations: map[string]string{streams: "yes"},
		Example:     "  bastide node replace envs/staging staging-web-2",
		RunE: func(cmd *cobra.Command, args []string) error {
			c := session.Config{Writes: true, Drain: drain, Replace: slices.Compact(slices.Sorted(slices.Values(args[1:]))), Patience: time.Minute}
			r := &upOperation{app: a, title: "up", yes: yes}
			return a.with(c, func(ctx context.Context, s *session.Session) error { return r.run(ctx, s, verbose) })(cmd, args)
		},
	}
	drainFlags(cmd, &yes, &drain)
	cmd.Flags().BoolVar(&verbose, "verbose", false, "also list the checks that passed")
	return cmd
}

// replaceFirst removes the nodes that are replaced. Creating them is part of the next plan.
func (r *upOperation) replaceFirst(v *session.Survey, removal plan.Plan) operation.Proposal {
	return operation.Proposal{
		Title: "remove a node of " + removal.Estate, Plan: removal, More: true, Flags: r.session.Flags(),
		Show:  func() { r.ui.Plan(removal, nil) },
		Check: func(ctx context.Context) error { return r.session.Replaceable(ctx, v) },
		Ask:   r.asks(r.yes, question(removal)),
		Carry: func(ctx context.Context, report func(run.Event)) error {
			err := r.session.Up(ctx, v, removal, report)
			if err == nil {
				r.yes = true // creating the nodes is what the user agreed to
				r.session.Recreate()
			}
			return err
		},
	}
}

func (a *app) nodeCordonCommand(on bool) *cobra.Command {
	verb, short, said := "uncordon", "Let a node take new pods again", " takes new pods"
	if on {
		verb, short, said = "cordon", "Let a node take no new pods", " takes no new pods"
	}
	return &cobra.Command{
		Use:     verb + " ENV NODE",
		Args:    oneNode,
		Short:   short,
		Example: "  bastide node " + shell.Word(verb) + " envs/staging staging-web-2",
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.with(session.Config{Writes: true, Patience: shortWait}, func(ctx context.Context, s *session.Session) error {
				err := s.Cordon(ctx, args[1], on)
				if err == nil {
					a.ui.Notice(args[1] + said)
				}
				return err
			})(cmd, args)
		},
	}
}
