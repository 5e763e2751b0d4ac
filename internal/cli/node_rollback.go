package cli

import (
	"context"

	"github.com/spf13/cobra"

	"bastide/internal/operation"
	"bastide/internal/operation/node"
	"bastide/internal/session"
)

func (a *app) nodeRollbackCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rollback ENV NODE",
		Args:  oneNode,
		Short: "Boot the Talos that a node ran before its last upgrade",
		Long: `Move a node's pods away, boot the system that it ran before its last upgrade, and wait
until it works. The node may be unwell, if its Talos API answers. rollback refuses if the
older Talos could not read the node's configuration or etcd's data, or if etcd would lose
its quorum. It does not change the file. A second run does not boot the newer system again.`,
		Annotations: map[string]string{streams: "yes"},
		Example:     "  bastide node rollback envs/staging staging-web-1",
	}
	drain := drainFlag(cmd)
	to := cmd.Flags().String("to", "", "version of Talos that the node ran before, if another tool upgraded it")
	completes(cmd, "to") // no names of files
	cmd.RunE = a.with(session.Config{Writes: true, Patience: shortWait}, func(ctx context.Context, s operation.Env) error {
		return a.passed(node.Rollback(ctx, s, a.args[1], node.RollbackOptions{To: *to, Drain: *drain}))
	})
	return a.asks(a.plans(cmd))
}
