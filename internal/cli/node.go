package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/command/node"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome/shell"
	"bastide/internal/session"
)

func init() { add("maintain", (*app).nodeCommand) }

func (a *app) nodeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "node",
		Short: "List the nodes, or reboot, reset, replace or cordon one",
	}
	cmd.AddCommand(nodeLister{a}.command(), a.nodeRebootCommand(), a.nodeRollbackCommand(), a.nodeResetCommand(),
		a.nodeReplaceCommand(), a.nodeCordonCommand(true), a.nodeCordonCommand(false))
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
	return a.actionCommand(&cobra.Command{
		Use:   "reboot ENV NODE",
		Short: "Drain a node, reboot it, and wait until it is healthy",
		Long: `Drain a node, reboot it, and wait until it is healthy and accepts pods again. A control
plane node is rebooted only if etcd keeps its quorum without that node.`,
		Example: "  bastide node reboot envs/staging staging-cp-1",
	}, node.Reboot)
}

func (a *app) nodeResetCommand() *cobra.Command {
	return a.actionCommand(&cobra.Command{
		Use:   "reset ENV NODE",
		Short: "Wipe a node's data, keep its configuration, and let it rejoin",
		Long: `Drain a node, wipe its data, reboot it, and wait until it is healthy and accepts pods
again. The node keeps its configuration, user volumes, server, addresses and Node
object.

A control plane node is reset only if all other control plane nodes are healthy. It
rejoins etcd as a new member, and receives the data from the other members.`,
		Example: "  bastide node reset envs/staging staging-web-2",
	}, node.Reset)
}

func (a *app) actionCommand(cmd *cobra.Command, action node.Action) *cobra.Command {
	drain := drainFlag(cmd)
	cmd.Args, cmd.Annotations = oneNode, map[string]string{streams: "yes"}
	config := session.Config{Need: estate.Restoring, Writes: true, Patience: shortWait}
	cmd.RunE = a.with(config, func(ctx context.Context, s operation.Env) error {
		return a.passed(fmt.Sprintf(action.Verdict, a.args[1]), action.Run(ctx, s, a.args[1], *drain))
	})
	return a.asks(a.plans(cmd))
}

func drainFlag(cmd *cobra.Command) *time.Duration {
	return cmd.Flags().Duration("drain-timeout", 10*time.Minute,
		"how long to wait for a node to drain, and then again for the evicted workloads to be ready")
}

func (a *app) nodeReplaceCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "replace ENV NODE...",
		Args:  func(cmd *cobra.Command, args []string) error { return oneNode(cmd, args[:min(2, len(args))]) },
		Short: "Delete a node and its disks, and recreate it",
		Long: `Drain a node, delete its server and all its disks, and then apply the file as up does,
which recreates the node. This also works for a node that is broken or no longer exists.
If several nodes are down, pass all of them.

A control plane node is replaced only if the other control plane nodes are healthy. It
is first removed from the load balancer and from etcd.

An Elastic Metal server is cancelled, and its replacement gets a different public
address.`,
		Annotations: map[string]string{streams: "yes"},
		Example:     "  bastide node replace envs/staging staging-web-2",
	}
	drain := drainFlag(cmd)
	again := cmd.Flags().Bool("again", false, "replace an Elastic Metal server even if it has not joined the cluster yet")
	keepDisks := cmd.Flags().Bool("keep-disks", false,
		"delete only the server of a control plane node that does not answer, and start a new one from its disks")
	var skip []string
	cmd.RunE = a.with(session.Config{Need: estate.Restoring, Writes: true, Patience: time.Minute},
		func(ctx context.Context, s operation.Env) error {
			if *keepDisks {
				return a.verdict(node.ReplaceServers(ctx, s, a.args[1:]))
			}
			return a.verdict(node.Replace(ctx, s, a.args[1:], *drain, skip, *again))
		})
	skips(cmd, &skip, operation.DrainChecks())
	for _, other := range []string{"again", "drain-timeout", "skip-check"} {
		cmd.MarkFlagsMutuallyExclusive("keep-disks", other)
	}
	return a.converges(cmd)
}

func (a *app) nodeCordonCommand(on bool) *cobra.Command {
	verb := "uncordon"
	short := "Allow new pods to be scheduled on a node again"
	said := " takes new pods"
	if on {
		verb = "cordon"
		short = "Stop new pods from being scheduled on a node"
		said = " takes no new pods"
	}
	return a.reports(&cobra.Command{
		Use:     verb + " ENV NODE",
		Args:    oneNode,
		Short:   short,
		Example: "  bastide node " + shell.Word(verb) + " envs/staging staging-web-2",
		RunE: a.with(session.Config{Need: estate.Door, Quiet: true}, func(ctx context.Context, s operation.Env) error {
			err := node.Cordon(ctx, s.Session, a.args[1], on)
			if err == nil {
				a.ui.Notice(a.args[1] + said)
			}
			return err
		}),
	})
}
