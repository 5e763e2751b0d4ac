package cli

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"bastide/internal/command/node"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
	"bastide/internal/ui"
)

// nodeList is the JSON output of node list.
type nodeList struct {
	Estate string        `json:"estate"`
	Nodes  []node.Listed `json:"nodes"`
}

// nodeLister is the command node list.
type nodeLister struct{ app *app }

func (l nodeLister) command() *cobra.Command {
	config := statusConfig
	config.Note = func(string, string) {} // the table shows silent nodes
	config.Charts = func(string) {}

	return env(&cobra.Command{
		Use:     "list ENV",
		Aliases: []string{"ls"},
		Short:   "List the nodes with their addresses, states and versions",
		Long: `List the nodes with their pools, server types, zones, addresses, states and versions.
A node that is down is listed too, and does not change the exit code. To find out what
is wrong with it, run bastide status.`,
		Example: "  bastide node list envs/staging",
		RunE:    l.app.with(config, l.list),
	})
}

func (l nodeLister) list(ctx context.Context, s operation.Env) error {
	st, err := status.Read(ctx, s)
	if err != nil {
		return err
	}

	list := nodeList{Estate: s.Estate.Name, Nodes: []node.Listed{}}
	if len(st.Survey.Inventory.Items) > 0 {
		list.Nodes = node.List(st.Survey.Estate.Nodes(), status.Judge(list.Estate, st).Nodes, st.Survey.Live)
	}
	l.app.ui.Tables("nodes", list, list.table())

	if err := cmp.Or(st.Survey.WrongCluster, st.Survey.NoAccess, st.ProductErr); err != nil {
		return err
	}
	if troubled := list.troubled(); troubled > 0 {
		l.app.Notice(advice.Sayf("%s not healthy; `%s` says why, and what to do",
			words.Plural(troubled, "node is", "nodes are"), advice.Bastide("status", advice.Env)).Text)
	}
	return nil
}

func (l nodeList) table() ui.Table {
	t := ui.Table{Kind: "nodes", Columns: []string{"name", "pool", "type", "zone", "address", "state", "talos", "kubelet"},
		Empty: l.Estate + " has no nodes; bastide up creates them"}
	for _, n := range l.Nodes {
		pool := n.Pool
		if n.Role == string(estate.RoleControlPlane) {
			pool = n.Role
		}
		t.Rows = append(t.Rows, []string{n.Name, pool, n.Type, n.Zone, cmp.Or(n.Address, "-"), n.State,
			cmp.Or(n.Talos, "-"), cmp.Or(n.Kubelet, "-")})
	}
	return t
}

func (l nodeList) troubled() (count int) {
	for _, n := range l.Nodes {
		if !n.OK {
			count++
		}
	}
	return count
}
