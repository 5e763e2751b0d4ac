package restore

import (
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
)

// The data of the last member is what the user wants, unless an earlier restore was about to replace it.
func TestWhetherARestoreGoesOnWithThePresentData(t *testing.T) {
	for name, c := range map[string]struct {
		o      restore
		quorum bool
		want   bool
	}{
		"the quorum is lost":           {restore{}, false, true},
		"etcd works":                   {restore{}, true, false},
		"the user named a snapshot":    {restore{Options: Options{ID: "2026-12-24T12:00:00Z"}}, false, false},
		"the user named a time":        {restore{Options: Options{At: "2026-12-24"}}, false, false},
		"the user named a file":        {restore{Options: Options{File: "etcd.db"}}, false, false},
		"a killed restore caused that": {restore{interrupted: true}, false, false},
	} {
		if have := c.o.rescues(c.quorum); have != c.want {
			t.Errorf("%s: %v", name, have)
		}
	}
}

func TestMoment(t *testing.T) {
	noon := time.Date(2026, 12, 24, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]time.Time{"": {}, "2026-12-24T12:00": noon, "2026-12-24 12:00:00": noon, "2026-12-24": noon.Add(-12 * time.Hour),
		"2026-12-24T13:00:00+01:00": noon} {
		if have, err := moment(text); err != nil || !have.Equal(want) {
			t.Errorf("%q: %v %v, want %v", text, have, err, want)
		}
	}
	if _, err := moment("yesterday"); err == nil {
		t.Error("yesterday is a time")
	}
}

// The command that resumes a restore has to choose the same data.
func TestHowARestoreIsResumed(t *testing.T) {
	for want, o := range map[string]restore{
		" --snapshot A --confirm e":    {source: source{name: "A"}, Options: Options{Confirmed: true}},
		" --confirm e":                 {source: source{name: "A"}, Options: Options{Confirmed: true}, open: true},
		" --snapshot A --from replica": {source: source{name: "A"}, Options: Options{From: "replica"}},
		" --file etcd.db":              {Options: Options{File: "etcd.db"}},
	} {
		o.env.Session = session.New(&estate.Estate{Name: "e"}, session.Config{})
		o.Converger = &operation.Converger{Target: o.env}
		if have := o.resume(); have != want {
			t.Errorf("%q, want %q", have, want)
		}
	}
}
