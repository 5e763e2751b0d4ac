package ui

import (
	"slices"
	"strings"
)

func (t *text) Tables(_ string, _ any, tables ...Table) {
	for _, table := range tables {
		t.Table(table)
	}
}

func (t *text) Table(table Table) {
	if table.Verbose && !t.o.Verbose {
		return
	}
	var b strings.Builder
	if table.Title != "" {
		b.WriteString(t.paint.bold(table.Title) + "\n")
	}
	if len(table.Rows) == 0 {
		if table.Empty != "" {
			b.WriteString(table.Empty + "\n")
		}
		t.result(b.String())
		return
	}
	rows := make([][]string, 1+len(table.Rows))
	for c, name := range table.Columns {
		if !t.o.Verbose && slices.Contains(table.VerboseColumns, name) {
			continue
		}
		rows[0] = append(rows[0], strings.ToUpper(name))
		for r, row := range table.Rows {
			if c < len(row) {
				rows[r+1] = append(rows[r+1], row[c])
			}
		}
	}
	b.WriteString(strings.Join(t.fitTable(rows, ""), ""))
	t.result(b.String())
}

// fitTable aligns rows, of which the first has the headings, and returns the text of each row. On a terminal, the
// columns that do not fit go below their row, each after its heading.
func (t *text) fitTable(rows [][]string, indent string) []string {
	headings := rows[0]
	fitting := len(headings)
	for t.o.Wrap && fitting > 1 && widestLine(columns(firstColumns(rows, fitting), indent)) > t.o.Width {
		fitting--
	}
	texts := make([]string, len(rows))
	for r, row := range alignedRows(firstColumns(rows, fitting), indent) {
		texts[r] = row
		var below []string
		for c := fitting; r > 0 && c < len(rows[r]); c++ {
			if cell := strings.TrimSpace(rows[r][c]); cell != "" {
				below = append(below, strings.ToLower(headings[c])+": "+cell)
			}
		}
		if len(below) > 0 {
			texts[r] += t.wrap(indent+"    "+strings.Join(below, "; "), len(indent)+6) + "\n"
		}
	}
	return texts
}

// alignedRows returns the text of each row, also of one that has a line break in a cell.
func alignedRows(rows [][]string, indent string) []string {
	lines := strings.SplitAfter(columns(rows, indent), "\n")
	texts := make([]string, len(rows))
	for r, row := range rows {
		n := 1 + strings.Count(strings.Join(row, ""), "\n")
		texts[r] = strings.Join(lines[:n], "")
		lines = lines[n:]
	}
	return texts
}

func firstColumns(rows [][]string, n int) [][]string {
	first := make([][]string, len(rows))
	for r, row := range rows {
		first[r] = row[:min(n, len(row))]
	}
	return first
}

func widestLine(text string) (width int) {
	for line := range strings.SplitSeq(text, "\n") {
		width = max(width, widthOf(line))
	}
	return width
}
