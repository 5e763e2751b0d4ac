package cli

import (
	"context"
	"strings"

	"bastide/internal/backup/points"
	"bastide/internal/command/backup/remains"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// listRemains is backup list --namespace.
func listRemains(ctx context.Context, s *session.Session, out ui.Printer, namespace string) error {
	r, err := remains.Find(ctx, s, namespace)
	if err == nil {
		out.Tables("namespace-data", r, remainsTables(r)...)
	}
	return err
}

func remainsTables(r remains.Report) []ui.Table {
	volumes := holderTable("volumes", r.Volumes)
	volumes.Empty = "no restore point, off-site copy or volume of " + r.Estate + " has volume data of " + r.Namespace
	all := []ui.Table{volumes}

	if len(r.Dumps) > 0 {
		dumps := holderTable("dumps", r.Dumps)
		dumps.Title = "database dumps"
		all = append(all, dumps)
	}
	return append(all, ui.Table{Kind: "notes", Empty: strings.Join(r.Notes, "\n")})
}

func holderTable(kind string, holders []remains.Holder) ui.Table {
	t := ui.Table{Kind: kind, Columns: []string{"kind", "id", "state", "has its data", "what"}}
	for _, h := range holders {
		has := "maybe"
		if h.Certain {
			has = "yes"
		}
		t.Rows = append(t.Rows, []string{string(h.Kind), h.ID, stateWord(points.State(h.State)), has, h.What})
	}
	return t
}
