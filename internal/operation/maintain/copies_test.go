package maintain

import (
	"strings"
	"testing"
	"time"

	"bastide/internal/operation/backup/offsite"
	"bastide/internal/store"
)

func TestLateCopies(t *testing.T) {
	now := time.Now()
	ago := func(hours time.Duration) time.Time { return now.Add(-hours * time.Hour) }
	for _, c := range []struct {
		copy  store.Point
		since time.Time
		want  string
	}{
		{store.Point{Taken: ago(47)}, ago(99), ""},
		{store.Point{Taken: ago(49)}, ago(99), "the data of the newest"},
		{store.Point{Taken: ago(49)}, ago(1), ""},
		{store.Point{Taken: ago(49)}, time.Time{}, ""},
		{store.Point{Taken: ago(1), Unfinished: true}, ago(99), "has none"},
		{store.Point{Taken: ago(1), Damaged: "a part is gone"}, ago(2), "a part is gone"},
	} {
		got := lateCopies([]offsite.Copy{{Point: c.copy}}, c.since, now, 24*time.Hour)
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
