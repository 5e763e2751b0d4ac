package cli

import (
	"context"

	"github.com/spf13/cobra"

	"bastide/internal/command/node"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
)

func (a *app) nodeRollbackCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rollback ENV NODE",
		Args:  oneNode,
		Short: "Boot the Talos version that a node ran before its last upgrade",
		Long: `Drain a node, boot the Talos version that it ran before its last upgrade, and wait until
it is healthy. This also works for an unhealthy node, as long as its Talos API responds.

rollback refuses if the older Talos could not read the node's configuration or the etcd
data, or if etcd would lose its quorum. It does not change the estate file. Running it
twice does not return the node to the newer version.`,
		Annotations: map[string]string{streams: "yes"},
		Example:     "  bastide node rollback envs/staging staging-web-1",
	}
	drain := drainFlag(cmd)
	to := cmd.Flags().String("to", "", "the node's previous Talos version, if another tool upgraded the node")
	completes(cmd, "to") // no names of files
	config := session.Config{Need: estate.Restoring, Writes: true, Patience: shortWait}
	cmd.RunE = a.with(config, func(ctx context.Context, s operation.Env) error {
		return a.passed(node.Rollback(ctx, s, a.args[1], node.RollbackOptions{To: *to, Drain: *drain}))
	})
	return a.asks(a.plans(cmd))
}
