package ledger

import (
	"cmp"
	"errors"
	"go/build"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// estate has the point P with the value old in its database, and the value new since.
type estate struct {
	*Ledger
	now Reading
	err error
}

func newEstate() *estate {
	e := &estate{now: Reading{Now: time.Date(2027, 1, 4, 9, 0, 0, 0, time.UTC), Serving: true,
		Values: Values{Etcd: "e", VolumeA: "a", VolumeB: "b", Database: "old"}}}
	for _, v := range []Value{"a", "b", "old", "new", "new" + Poison} { // so that only the tests of KeptRule miss any
		e.now.Holdings = append(e.now.Holdings, Holding{Value: v})
	}
	e.now.Holdings = append(e.now.Holdings, Holding{"volume", true, "q1"})
	keep := Retention{Every: 24 * time.Hour, Keep: 2}
	e.Ledger = New(File{Points: keep, Copies: keep}, e.now)
	return e.point("P").ran(Command{Name: "backup"}, "old").happens("new")
}

func (e *estate) with(database Value) Reading {
	e.now.Values = maps.Clone(e.now.Values)
	e.now.Values[Database] = database
	return e.now
}

func (e *estate) point(id string) *estate {
	e.now.Points = append(slices.Clone(e.now.Points), Point{ID: id, Stores: Stores, Whole: true, Undo: id == "U"})
	return e
}

func (e *estate) prune() *estate {
	e.now.Points = e.now.Points[1:]
	return e
}

func (e *estate) without(v Value) *estate {
	e.now.Holdings = slices.DeleteFunc(slices.Clone(e.now.Holdings), func(h Holding) bool { return h.Value == v })
	return e
}

func (e *estate) clone(v Value) *estate {
	e.now.ByHand = map[string]Value{}
	if v != Gone {
		e.now.ByHand["clone"] = v
	}
	return e
}

func (e *estate) happens(database Value) *estate {
	e.err = errors.Join(e.err, e.Happened(e.with(database), Database))
	return e
}

func (e *estate) ran(c Command, database Value) *estate {
	c.File.Points = cmp.Or(c.File.Points, e.archive.currentFile().Points)
	e.err = errors.Join(e.err, e.Ran(c, e.with(database)))
	return e
}

func restore(exit int, point, undo string) Command {
	return Command{Name: "restore", Exit: exit, Disturbed: exit < 0, Restore: Restore{Stores: []Store{Database},
		Asked: point, Source: point, HasUndo: undo != "", UndoPoint: undo, IsUndo: point == "U"}}
}

func TestEachRuleCanBeBroken(t *testing.T) {
	healthy := Command{Name: "status"}
	continued := restore(0, "P", "U")
	continued.Restore.Continued = true
	restored := func() *estate { return newEstate().point("U").ran(restore(0, "P", "U"), "old") }
	killed := func(at Value) *estate { return newEstate().point("U").ran(restore(-1, "P", ""), at) }
	staying := restore(0, "P", "U")
	staying.Question.Table = map[Store]Row{Database: {Stays: true}}
	advised := restore(0, "P", "")
	advised.Restore.Advised = true
	revival := restore(0, "Q", "")
	revival.Restore.Advised = true
	twoPoints := func() *estate { return newEstate().point("Q").ran(Command{Name: "backup"}, "new") }
	rolledBack := twoPoints().point("U").ran(restore(0, "P", "U"), "old")
	cloned := func() *estate { return newEstate().clone("old").happens("new") }
	chosen := cloned().happens(Gone)
	chosen.HandedOver("clone")
	lowering := func(notes string) Command {
		return Command{Name: "up", File: File{Points: Retention{Keep: 1}}, Question: Question{Notes: notes}}
	}
	for name, c := range map[string]struct {
		*estate
		want Rule
	}{
		"a restore and its undo":       {restored().point("V").ran(restore(0, "U", "V"), "new").ran(healthy, "new"), ""},
		"a write before the last run":  {killed("old").happens("later").ran(continued, "later"), ""},
		"a restore that does nothing":  {restored().happens("later").ran(continued, "later"), RestoreRule},
		"a run that only says so":      {killed("new").happens("later").ran(continued, "later"), RestoreRule},
		"a backup that is none":        {newEstate().ran(Command{Name: "backup create"}, "new"), PointRule},
		"a refusal that changes data":  {newEstate().ran(Command{Name: "up", Exit: 3}, Empty), ChangeRule},
		"a volume that goes unnamed":   {newEstate().without("q1").ran(Command{Name: "up"}, "new"), KeptRule},
		"a volume that is named":       {newEstate().without("q1").ran(Command{Question: Question{Deletes: []Store{Queue}}}, "new"), ""},
		"a listed point without data":  {newEstate().without("old").ran(healthy, "new"), KeptRule},
		"a silent lower retention":     {twoPoints().ran(lowering(""), "new"), KeptRule},
		"an announced one":             {twoPoints().ran(lowering("retention of restore points"), "new").prune().ran(Command{Name: "backup"}, "new"), ""},
		"a copy that is deleted":       {cloned().clone(Gone).ran(healthy, "new"), CopyRule},
		"a copy that is overwritten":   {cloned().clone("new").ran(healthy, "new"), CopyRule},
		"a copy that takes over":       {cloned().happens(Gone).ran(Command{Name: "up"}, "old"), ChangeRule},
		"a copy that is handed over":   {chosen.ran(Command{Name: "up"}, "old"), ""},
		"a table that is wrong":        {newEstate().point("U").ran(staying, "old"), TableRule},
		"advice for older data":        {twoPoints().happens(Gone).ran(advised, "old"), NewestRule},
		"advice for abandoned data":    {rolledBack.happens(Gone).ran(revival, "new"), AbandonedRule},
		"no undo":                      {newEstate().ran(restore(0, "P", ""), "old"), UndoRule},
		"an undo with other data":      {newEstate().ran(restore(0, "P", "P"), "old"), UndoRule},
		"an undo that is refused":      {restored().ran(restore(3, "U", ""), "old"), UndoRule},
		"a dump that costs the data":   {newEstate().happens("new"+Poison).ran(restore(1, "P", ""), Empty), UndoRule},
		"a point that is refused":      {newEstate().ran(restore(3, "P", ""), "new"), PointRule},
		"an undo point pushes out":     {restored().point("Q").prune().ran(Command{Name: "backup"}, "old"), PointRule},
		"a point of half a restore":    {killed(Empty).point("Q").ran(Command{Name: "backup"}, Empty), PointRule},
		"an old pod that works":        {&estate{err: Round{Old: true, Outdated: true, Changes: []string{"/lock"}}.Judge()}, PodRule},
		"an old pod that is silent":    {&estate{err: Round{Old: true}.Judge()}, PodRule},
		"a restore that nobody names":  {killed(Closed).ran(Command{Name: "status", Exit: 1}, Closed), HealthRule},
		"a loss that is covered again": {newEstate().happens(Gone).ran(Command{Name: "up"}, Empty).ran(healthy, Empty), HealthRule},
	} {
		broken, _ := errors.AsType[*Violation](c.err)
		if (c.want == "" && c.err != nil) || (c.want != "" && (broken == nil || broken.Rule != c.want)) {
			t.Errorf("%s: %v, want %q", name, c.err, c.want)
		}
	}
}

func TestItImportsNothingOfTheProduct(t *testing.T) {
	own, err := build.ImportDir(".", 0)
	if err != nil || strings.Contains(strings.Join(own.Imports, " "), "bastide") {
		t.Error(own.Imports, err)
	}
}
