package dataloss

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"bastide/test/dataloss/ledger"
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

	q.Text += stringsIn(line) + "\n"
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
		if err := readRow(q.Table, row.What, row.DataAfterwards); err != nil {
			return err
		}
	}
	return nil
}

// readRow adds a row to a table, and fails on one that known.go lacks.
func readRow(table map[ledger.Store]ledger.Row, what, afterwards string) error {
	at, _ := time.Parse(rowAsOf, afterwards) // other texts name no time
	row := ledger.Row{Stays: afterwards == rowStays, AsOf: at}
	i := slices.IndexFunc(ledger.Stores, func(s ledger.Store) bool { return what == nameInTable(s) })

	knownText := row.Stays || !at.IsZero() || hasReason(unjudgedRows, afterwards)
	knownSubject := i >= 0 || hasReason(otherSubjects, what)
	if !knownText || !knownSubject {
		return ledger.OutputRule.Broken("test/dataloss/known.go lacks the row %q: %q", what, afterwards)
	}

	if i >= 0 {
		table[ledger.Stores[i]] = row
	}
	return nil
}

func hasReason(reasons map[string]string, text string) bool {
	for pattern := range reasons {
		if matches(pattern, text) {
			return true
		}
	}
	return false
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
