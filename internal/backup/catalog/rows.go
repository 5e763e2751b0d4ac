package catalog

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Rows says whether a table or a materialized view has content. pg_restore loads all rows of a table or none, so that
// shows whether its load has failed. It is empty if nobody knows.
type Rows string

const (
	noRows     Rows = "none"
	likelyRows Rows = "likely" // by PostgreSQL's statistics, or at some time near the dump
	someRows   Rows = "some"
	unreadRows Rows = "unread" // the user may read them, so readRows finds out
)

// tablesAtOnce limits the locks of one transaction, because applications share PostgreSQL's table of locks.
const tablesAtOnce = 100

// readRows notes the place and the version of the first row of each table. It reads no value.
func (c *Catalog) readRows(ctx context.Context, as Runner) error {
	var unread []*Object
	for i, o := range c.Objects {
		if o.Rows == unreadRows {
			unread = append(unread, &c.Objects[i])
		}
	}
	for tables := range slices.Chunk(unread, tablesAtOnce) {
		var statements strings.Builder
		statements.WriteString("SET lock_timeout = '30s'; SET synchronize_seqscans = off;")
		for _, table := range tables {
			fmt.Fprintf(&statements, "SELECT (SELECT ctid::text || xmin::text FROM ONLY %s LIMIT 1);", table.Name)
		}
		first, err := as.Run(ctx, statements.String())
		if err != nil {
			return err
		}
		for i, table := range tables {
			table.firstRow = first[i]
			table.Rows = someRows
			if first[i] == "" {
				table.Rows = noRows
			}
		}
	}
	return nil
}

// rowsBetween is certain only of a row that both readings have. A queue can be empty for the moment of the dump.
func rowsBetween(before, after Object) Rows {
	switch {
	case !before.filled() || !after.filled():
		return ""
	case before.firstRow != after.firstRow:
		return likelyRows
	}
	return after.Rows
}

func (o Object) filled() bool { return o.Rows == someRows || o.Rows == likelyRows }

// MissingRows names the tables that have lost the rows that they have in another catalog, and those that may have.
func (c Catalog) MissingRows(want Catalog) (lost, unsure []string) {
	present := c.byName()
	for _, old := range want.Objects {
		switch o, found := present[old.String()]; {
		case !found || !old.filled() || o.filled():
		case old.Rows == someRows && o.Rows == noRows:
			lost = append(lost, "the rows of "+o.Name)
		default:
			unsure = append(unsure, o.Name)
		}
	}
	return lost, unsure
}
