package histories

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"bastide/histories/ledger"
)

// readQuestion adds a plan, or the table of a restore, to what a command has shown.
func readQuestion(q *ledger.Question, line []byte) error {
	var shown struct {
		Notes, Pending []string
		Actions        []struct{ Detail []string }
		Rows           []struct{ What, DataAfterwards string }
	}
	if err := json.Unmarshal(line, &shown); err != nil {
		return err
	}

	q.Notes += strings.Join(slices.Concat(shown.Notes, shown.Pending), "\n")
	for _, a := range shown.Actions {
		if strings.Contains(strings.Join(a.Detail, "\n"), claimOf(ledger.Queue)) {
			q.Removes = []ledger.Store{ledger.Queue}
		}
	}

	if q.Table == nil {
		q.Table = map[ledger.Store]ledger.Row{}
	}
	for _, row := range shown.Rows {
		at, _ := time.Parse("as of "+time.DateTime+" MST", row.DataAfterwards) // other texts name no time
		for _, s := range ledger.Stores {
			if row.What == nameInTable(s) {
				q.Table[s] = ledger.Row{Stays: row.DataAfterwards == "stays as it is now", AsOf: at}
			}
		}
	}
	return nil
}

func nameInTable(s ledger.Store) string {
	switch s {
	case ledger.Etcd:
		return "Kubernetes objects"
	case ledger.Database:
		return "database " + database
	default:
		return "claim " + namespaceOf(s) + "/" + claimOf(s)
	}
}
