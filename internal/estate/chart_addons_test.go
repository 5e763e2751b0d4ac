package estate

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// Without its row, a section would be accepted in the file and install nothing.
func TestEachChartSectionHasOneRow(t *testing.T) {
	for f := range reflect.TypeFor[Addons]().Fields() {
		if f.Type.Kind() != reflect.Struct || f.Type == reflect.TypeFor[Cilium]() {
			continue
		}
		if _, isChart := f.Type.FieldByName("Values"); !isChart {
			continue
		}
		rows := 0
		for _, c := range ChartAddons {
			if c.Key == f.Tag.Get("yaml") {
				rows++
			}
		}
		if rows != 1 {
			t.Errorf("Addons.%s has %d rows in ChartAddons; see \"Add a built-in add-on\" in doc.go", f.Name, rows)
		}
	}
}

func TestEachChartAddonFollowsItsSection(t *testing.T) {
	minimal, err := os.ReadFile("testdata/valid/minimal.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range ChartAddons {
		t.Run(c.Name, func(t *testing.T) { checkChartAddon(t, c, minimal) })
	}
}

func checkChartAddon(t *testing.T, c ChartAddon, minimal []byte) {
	withSection := func(section string) []byte {
		return slices.Concat(minimal, []byte("addons: {"+c.Key+": "+section+"}\n"))
	}
	parse := func(section string) (e *Estate, applied bool) {
		e, err := Parse("x", withSection(section))
		if err != nil {
			t.Fatal(err)
		}
		return e, slices.ContainsFunc(e.Profiles(), func(p Profile) bool { return p.Name == c.Name })
	}

	off, applied := parse("{enabled: false}")
	if applied {
		t.Error("up would apply it although it is off")
	}
	on, applied := parse("{enabled: true, version: V9.8.7, values: {own: 1, removed: null}}")
	if !applied {
		t.Error("up would not apply it although it is on")
	}
	wantVersion := "9.8.7"
	if strings.HasPrefix(c.Section(off).Version, "v") {
		wantVersion = "v9.8.7"
	}
	if chart := c.Chart(on); chart.Version != wantVersion || chart.Values["own"] == nil {
		t.Errorf("the chart is %+v, want the version %s and the value own", chart, wantVersion)
	}
	refused := refusedPaths(t, withSection("{enabled: true, version: 1.x}"))
	if !slices.Equal(refused, []string{c.path() + ".version"}) {
		t.Errorf("with a range of versions, these fields are refused: %v", refused)
	}
	if !slices.Contains(SystemNamespaces, c.Namespace) && !strings.HasPrefix(c.Namespace, SystemPrefix) {
		t.Errorf("a tenant could have the namespace %s", c.Namespace)
	}

	// A row has to pass the rules for a user's chart.
	off.Addons.Charts = []Chart{c.Chart(off)}
	if err := Validate(off); err != nil {
		t.Errorf("the row is no valid chart: %v", err)
	}
}
