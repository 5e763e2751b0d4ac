package manual

import (
	"strings"
	"text/tabwriter"

	table "github.com/yuin/goldmark/extension/ast"
)

// table aligns the columns if they fit, and otherwise makes a list of the rows.
func (p *Page) table(t *table.Table, width int) string {
	var rows [][]string
	for _, row := range children(t) {
		var cells []string
		for _, cell := range children(row) {
			cells = append(cells, p.inline(cell))
		}
		rows = append(rows, cells)
	}

	aligned := columns(rows)
	for line := range strings.Lines(aligned) {
		if widthOf(line) > width+len("\n") {
			return records(rows[0], rows[1:], width)
		}
	}
	return aligned
}

func columns(rows [][]string) string {
	var out strings.Builder
	w := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	for _, cells := range rows {
		_, _ = w.Write([]byte(strings.Join(cells, "\t") + "\n")) // a Builder cannot fail
	}
	_ = w.Flush()
	return out.String()
}

// records gives each cell its own lines, after the title of its column.
func records(titles []string, rows [][]string, width int) string {
	var out strings.Builder
	for _, cells := range rows {
		var record strings.Builder
		for i, cell := range cells {
			if cell != "" && titles[i] != "" {
				cell = titles[i] + ": " + cell
			}
			record.WriteString(strings.TrimPrefix(hang("  ", wrap(cell, width-4)), "  "))
		}
		out.WriteString(hang("- ", record.String()))
	}
	return out.String()
}
