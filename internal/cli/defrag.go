package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"bastide/internal/command/etcd"
	"bastide/internal/operation"
	"bastide/internal/session"
	"bastide/internal/ui"
)

func (a *app) etcdDefragCommand() *cobra.Command {
	return a.asks(a.plans(env(&cobra.Command{
		Use:   "defrag ENV",
		Short: "Defragment etcd to free unused space, and clear the NOSPACE alarm",
		Long: `Defragment etcd, which shrinks each member's database to the data in use. Members are
defragmented one at a time, the leader last. A member does not respond during its turn,
so the other members must keep the quorum. With a single control plane node, the
Kubernetes API pauses.

A NOSPACE alarm is cleared if all members have enough space afterwards. While a CORRUPT
alarm is active, the command does nothing.`,
		Example:     "  bastide etcd defrag envs/staging",
		Annotations: map[string]string{streams: "yes"},
		RunE: a.with(session.Config{Writes: true, Patience: shortWait}, func(ctx context.Context, s operation.Env) error {
			done, err := etcd.Defrag(ctx, s)
			table := ui.Table{Columns: []string{"node", "before", "after", "quota"}}
			size := func(bytes int64) string { return fmt.Sprintf("%d MiB", bytes>>20) }
			for _, m := range done.Members {
				table.Rows = append(table.Rows, []string{m.Node, size(m.Before.Size), size(m.After.Size), size(m.After.Quota)})
			}
			if len(table.Rows) > 0 {
				a.ui.Tables("defrag", done, table)
			}
			sentence := "etcd is defragmented"
			if done.Disarmed {
				sentence += ", and the alarm NOSPACE is cleared"
			}
			return a.passed(sentence, err)
		}),
	})))
}
