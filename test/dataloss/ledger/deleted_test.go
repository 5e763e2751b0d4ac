package ledger

import (
	"errors"
	"testing"
	"time"
)

const week = 7 * 24 * time.Hour

// withLostClaim returns an estate whose claim a is empty. The point P contains a0, and the kept volume pv contains a1.
func withLostClaim() *estate {
	e := &estate{now: Reading{Serving: true, Values: Values{VolumeA: "a0", Database: Removed}, Volumes: map[Store]string{VolumeA: "first"},
		VolumeNames: map[string]string{"first": "pv"}, Holdings: []Holding{{Value: "a0"}, {"first", true, "a1"}}}}
	e.Ledger = New(File{KeepDeleted: week}, e.now)
	e.point("P").ran(Command{Name: "backup"}, Removed)
	e.err = errors.Join(e.err, e.Happened(e.withClaim("first", "a1"), VolumeA))

	lost := e.withClaim("second", Empty)
	e.err = errors.Join(e.err, e.ClaimsDeleted(lost, []Store{VolumeA}, nil), e.Happened(lost, VolumeA))
	return e
}

func (e *estate) withClaim(volume string, v Value) Reading {
	e.now.Values = Values{VolumeA: v, Database: Removed}
	e.now.Volumes = map[Store]string{VolumeA: volume}
	return e.now
}

func (e *estate) maintainsAfter(d time.Duration) *estate {
	e.now.Now = e.now.Now.Add(d)
	return e.ran(Command{Name: "maintain", Exit: 1}, Removed)
}

func (e *estate) accepts() *estate {
	e.LossAccepted(VolumeA)
	return e
}

func (e *estate) restoresOlder(r Restore, prompt string) *estate {
	r.Stores = []Store{VolumeA}
	r.Source = "P"
	e.withClaim("third", "a0")
	return e.ran(Command{Name: "restore", Restore: r, Question: Question{Text: prompt}}, Removed)
}

func (e *estate) rescues(volume string, v Value) *estate {
	e.withClaim(volume, v)
	r := Restore{Stores: []Store{VolumeA}, OnlyEtcd: true, Continued: true, Rescue: true}
	return e.ran(Command{Name: "restore", Restore: r}, Removed)
}

func TestRulesForKeptVolumes(t *testing.T) {
	chosen := Restore{Asked: "P", Chosen: true}
	accepted := func() *estate { return withLostClaim().maintainsAfter(2 * week).accepts() }
	restored := func() *estate { return withLostClaim().restoresOlder(chosen, "pv") }
	for name, c := range map[string]struct {
		*estate
		want Rule
	}{
		"deleted while needed":          {withLostClaim().without("a1").maintainsAfter(2 * week), KeptRule},
		"deleted soon after the need":   {accepted().without("a1").maintainsAfter(time.Hour), KeptRule},
		"deleted a week after the need": {accepted().without("a1").maintainsAfter(week), ""},
		"skipped by bastide's choice":   {withLostClaim().restoresOlder(Restore{}, "pv"), NewestRule},
		"skipped by advice":             {withLostClaim().restoresOlder(Restore{Asked: "P", Advised: true}, "pv"), NewestRule},
		"offered and declined":          {withLostClaim().restoresOlder(Restore{Asked: "P", Advised: true, Alternatives: "pv"}, "pv"), ""},
		"skipped silently":              {withLostClaim().restoresOlder(chosen, ""), SkippedRule},
		"skipped and then deleted":      {restored().without("a1").maintainsAfter(2 * week), KeptRule},
		"a rescue after a restore":      {restored().rescues("third", "a0"), ""},
		"a rescue that undoes it":       {restored().rescues("second", Empty), EndingRule},
	} {
		broken, _ := errors.AsType[*Violation](c.err)
		if (c.want == "" && c.err != nil) || (c.want != "" && (broken == nil || broken.Rule != c.want)) {
			t.Errorf("%s: %v, want %q", name, c.err, c.want)
		}
	}
}
