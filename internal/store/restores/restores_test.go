package restores

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"bastide/internal/store"
)

func parse(t *testing.T, text string) (stored store.Restores) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &stored); err != nil {
		t.Fatal(err)
	}
	return stored
}

// answers lists the questions to which a record says yes.
func answers(r Record) string {
	var yes []string
	for question, answer := range map[string]bool{
		"holds":         r.StopsCluster(true),
		"holds-if-down": r.StopsCluster(false) && !r.StopsCluster(true),
		"volumes":       r.MayNeedVolumes(),
		"no-sync":       r.BlockingSync().Exists(),
		"rebuilds":      r.Rebuilds(),
		"database":      r.ReplacesDatabase("app"),
		"deletes-claim": r.ReplacesClaim("shop", "uploads"),
		"uploads":       r.BringsClaimBack("shop", "uploads"),
		"orders":        r.BringsClaimBack("shop", "orders"),
		"any-point":     r.Needing(store.Point{ID: "other"}) != nil,
	} {
		if answer {
			yes = append(yes, question)
		}
	}

	slices.Sort(yes)
	return strings.Join(yes, " ")
}

func TestWhatEachEntryMeansToOtherCommands(t *testing.T) {
	const (
		point    = `{"snapshot":"P","token":"t","point":{"run":"r"`
		database = `{"parts":[{"database":{"name":"app"},"point":"P",`
		shop     = `{"parts":[{"namespace":"shop","point":"P","stage":"replacing"`
	)
	for _, c := range []struct {
		stored string
		kind   Kind
		step   Step
		yes    string
	}{
		{`{"newest":true,"token":"t","stage":"preparing"}`, Rescue, Preparing, "any-point holds-if-down volumes"},
		{`{"newest":true,"token":"t","stage":"replaced"}`, Rescue, Replaced, "any-point holds-if-down volumes"},
		{`{"snapshot":"P","token":"t","stage":"replacing"}`, Etcd, Replacing, "holds-if-down volumes"},
		{`{"snapshot":"P","token":"t","stage":"replaced"}`, Etcd, Replaced, "volumes"},
		{point + `},"stage":"preparing"}`, Point, Preparing, "holds-if-down volumes"},
		{point + `,"stop":"s"},"stage":"preparing"}`, Point, Stopped, "holds volumes"},
		{point + `,"stop":"s"},"stage":"replacing"}`, Point, Replacing, "holds no-sync volumes"},
		{point + `,"stop":"s","loaded":true,"rebuild":"old"},"stage":"replacing"}`, Point, Loaded, "holds no-sync rebuilds volumes"},
		{point + `,"stop":"s","loaded":true},"stage":"replaced"}`, Point, Replaced, "no-sync volumes"},
		{database + `"stage":"preparing"}]}`, Database, Preparing, "no-sync"},
		{database + `"stage":"replacing"}]}`, Database, Replacing, "database no-sync"},
		{database + `"stage":"replacing","emptied":true}]}`, Database, Emptied, "database no-sync"},
		{database + `"stage":"replaced","emptied":true}]}`, Database, Replaced, "database no-sync"},
		{database + `"stage":"replaced","emptied":true,"opened":true}]}`, Database, Opened, "database no-sync"},
		{shop + `}]}`, Namespace, Replacing, "no-sync orders uploads volumes"},
		{shop + `,"claims":["uploads"]}]}`, Claims, Replacing, "deletes-claim no-sync uploads volumes"},
		{shop + `,"claims":["uploads"],"as":"look"}]}`, NewClaim, Replacing, "volumes"},
	} {
		r := FromStored(parse(t, c.stored))

		e := r.Unfinished()[0]
		if e.Kind() != c.kind || e.Step() != c.step || answers(r) != c.yes {
			t.Errorf("%s has kind %d, step %s and says %q; want %d, %s and %q", c.stored, e.Kind(), e.Step(), answers(r), c.kind, c.step, c.yes)
		}
		if r.Needing(store.Point{ID: "P"}) == nil {
			t.Errorf("%s lets its source be pruned", c.stored)
		}
	}

	if got := answers(Record{}); got != "" {
		t.Errorf("an empty record says %q", got)
	}
}

func TestTheRecordsOfReleasesAreWrittenBackAsTheyWere(t *testing.T) {
	for _, name := range []string{"5/restores/cluster", "5/restores/database", "5/restores/claim"} {
		text, err := os.ReadFile(filepath.Join("../../../test/compat/testdata", "format"+name+".json"))
		if err != nil {
			t.Fatal(err)
		}
		want := parse(t, string(text))

		r := FromStored(want)
		got := store.Restores{Intent: r.Cluster.storedCluster(), Scratch: r.Scratch}
		for _, part := range r.Parts {
			got.Parts = append(got.Parts, part.storedPart())
		}

		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s becomes %#v, want %#v", name, got, want)
		}
	}
}

var transitions = map[string]func(*Entry) error{
	"try":      func(e *Entry) error { return e.EndTrial(nil, false) },
	"stop":     func(e *Entry) error { return e.StopWorkers("s", true) },
	"restart":  (*Entry).RestartWorkers,
	"save":     func(e *Entry) error { return e.SettleUndo(Undo{Point: "U"}) },
	"replace":  (*Entry).BeginReplacing,
	"emptied":  (*Entry).MarkEmptied,
	"loaded":   (*Entry).MarkLoaded,
	"replaced": (*Entry).MarkReplaced,
	"opened":   (*Entry).MarkOpened,
	"reject":   (*Entry).RejectLoad,
}

// In each row, the transitions with an exclamation mark have to be refused.
func TestTransitionsRefuseAnImpossibleOrder(t *testing.T) {
	point := ForCluster("t")
	point.UsePoint(Source{Point: "P"}, "r")
	database := ForDatabase(store.PointDatabase{Name: "app"}, Source{Point: "P"})

	for order, e := range map[string]Entry{
		"!stop !replaced replace !loaded replaced replace":                                                               ForCluster("t"),
		"!save !replace try stop !replace save !loaded replace !replaced loaded !stop !restart !try !save replaced":      point,
		"stop save stop !replace save restart !replace":                                                                  point,
		"stop save replace loaded replaced replace !loaded replaced":                                                     point,
		"save !emptied replace !save !replaced emptied !opened replaced !replace reject replace replaced opened !reject": database,
	} {
		for word := range strings.FieldsSeq(order) {
			name, refused := strings.CutPrefix(word, "!")
			before := e

			err := transitions[name](&e)

			if (err != nil) != refused || (refused && !e.Equal(before)) {
				t.Errorf("%s: %s at the step %s gives %v and the step %s", order, word, before.Step(), err, e.Step())
			}
		}
	}
}
