package estate

import (
	"fmt"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// generatedTable matches a table of the page with its marks. "fields a b.c" asks for the fields at and below a and b.c.
var generatedTable = regexp.MustCompile(`(?s)<!-- generated: ([^\n]+) -->\n.*?<!-- end -->\n`)

// The manual's tables say what the schema says, and leave out no field.
func TestManualHasTheTablesOfTheSchema(t *testing.T) {
	const file = "../../docs/estate-file.md"
	have, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	fields := fieldsByTable(t, string(have))
	want := generatedTable.ReplaceAllStringFunc(string(have), func(old string) string {
		name := generatedTable.FindStringSubmatch(old)[1]
		var table string
		switch {
		case name == "object quotas":
			table = objectQuotaTable()
		case len(fields[name]) > 0:
			table = fieldTable(fields[name])
		default:
			t.Errorf("docs/estate-file.md asks for the table %q, which has no rows", name)
		}
		return "<!-- generated: " + name + " -->\n\n" + table + "\n<!-- end -->\n"
	})

	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(have) != want {
		t.Error("the tables of docs/estate-file.md differ from the schema; run make generate")
	}
}

// fieldsByTable gives each field to the table whose mark names it, or else its nearest parent.
func fieldsByTable(t *testing.T, page string) map[string][]Explanation {
	t.Helper()
	tableOf := map[string]string{}
	for _, mark := range generatedTable.FindAllStringSubmatch(page, -1) {
		if paths, ofFields := strings.CutPrefix(mark[1], "fields "); ofFields {
			for path := range strings.FieldsSeq(paths) {
				tableOf[path] = mark[1]
			}
		}
	}

	tables := map[string][]Explanation{}
	for _, f := range ExplainFile().Descendants() {
		path := PlainPath(f.Path)
		for tableOf[path] == "" && strings.Contains(path, ".") {
			path = path[:strings.LastIndex(path, ".")]
		}
		switch table := tableOf[path]; {
		case table == "":
			t.Errorf("no table of docs/estate-file.md has %s; add %s to a mark \"generated: fields\"", f.Path, path)
		case strings.Contains(f.Path, ".") || len(f.Fields) == 0: // the prose introduces a top-level section
			tables[table] = append(tables[table], f)
		}
	}
	return tables
}

// fieldTable has one row for fields that differ only in their parents, such as the disks of two kinds of nodes.
func fieldTable(fields []Explanation) string {
	type row struct{ key, cells string }
	var rows []row
	paths := map[row][]string{}
	for _, f := range fields {
		r := row{f.Key(), f.Default + " | " + f.Description}
		if paths[r] == nil {
			rows = append(rows, r)
		}
		paths[r] = append(paths[r], "`"+f.Path+"`")
	}

	table := "| field | default | meaning |\n|---|---|---|\n"
	for _, r := range rows {
		table += strings.Replace(fmt.Sprintf("| %s | %s |\n", strings.Join(paths[r], ", "), r.cells), "|  |", "| |", 1)
	}
	return table
}

func objectQuotaTable() string {
	kinds := map[int][]string{}
	for _, kind := range slices.Sorted(maps.Keys(modestObjects)) {
		plural, _, _ := strings.Cut(kind, ".")
		kinds[modestObjects[kind]] = append(kinds[modestObjects[kind]], "`"+plural+"`")
	}

	table := "| default limit | for each of these kinds |\n|---|---|\n"
	for _, limit := range slices.Backward(slices.Sorted(maps.Keys(kinds))) {
		table += fmt.Sprintf("| %d | %s |\n", limit, strings.Join(kinds[limit], ", "))
	}
	return table
}

func eachLeaf(t reflect.Type, path string, visit func(string, field)) {
	for _, f := range fieldsOf(t) {
		inner, below := t.Field(f.index).Type, strings.TrimPrefix(path+"."+f.key, ".")
		for inner.Kind() == reflect.Pointer || inner.Kind() == reflect.Slice {
			if inner.Kind() == reflect.Slice && inner.Elem().Kind() == reflect.Struct && inner.Elem() != reflect.TypeFor[Prefix]() {
				below += "[]"
			}
			inner = inner.Elem()
		}
		if _, scalar := scalars[inner]; scalar || inner.Kind() != reflect.Struct {
			visit(below, f)
			continue
		}
		eachLeaf(inner, below, visit)
	}
}
