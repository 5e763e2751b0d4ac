package repair

import (
	"testing"
	"time"
)

func TestFlapping(t *testing.T) {
	day := func(n int) time.Time { return midnight.AddDate(0, 0, n) }
	for name, c := range map[string]struct {
		reboots []int // days
		today   int
		flaps   bool
	}{
		"twice":                        {[]int{0, 1}, 1, false},
		"three times in a week":        {[]int{0, 3, 6}, 6, true},
		"three times in more":          {[]int{0, 4, 8}, 8, false},
		"the first is over a week ago": {[]int{0, 3, 6}, 12, true},
		"it goes on more slowly":       {[]int{0, 1, 2, 8, 14}, 20, true},
		"a quiet week":                 {[]int{0, 3, 6}, 13, false},
		"once more after a quiet week": {[]int{0, 1, 2, 9}, 9, false},
	} {
		// The first reboot is in a record of a version that did not count.
		r := Record{Reboot: Attempt{Server: "a", At: day(c.reboots[0]), Done: true}}.reboots()
		for _, n := range c.reboots[1:] {
			r = r.add("a", day(n))
		}
		if r.flaps("a", day(c.today)) != c.flaps || len(r.Last) > flapReboots {
			t.Errorf("%s: %+v", name, r)
		}
		if r.flaps("new", day(c.today)) || r.add("new", day(c.today)).Flapping {
			t.Errorf("%s: the reboots count for a new server", name)
		}
	}
}
