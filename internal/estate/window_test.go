package estate

import (
	"testing"
	"time"
)

func TestWindow(t *testing.T) {
	night := Window{Days: []string{"sat"}, Start: "23:00", Hours: 3, TimeZone: "Europe/Paris"}
	paris := Window{Days: []string{"sun"}, Start: "02:30", Hours: 1, TimeZone: "Europe/Paris"}
	newYork := Window{Days: []string{"sun"}, Start: "2:30", Hours: 1, TimeZone: "America/New_York"}
	whole := Window{Days: []string{"sat"}, Start: "23:30", Hours: 24, TimeZone: "Europe/Paris"}
	for name, c := range map[string]struct {
		Window
		now, next string
		open      bool
	}{
		"before":                     {night, "2027-01-09T21:59:59Z", "2027-01-09T22:00:00Z", false},
		"first second":               {night, "2027-01-09T22:00:00Z", "2027-01-09T22:00:00Z", true},
		"after midnight":             {night, "2027-01-10T00:59:59Z", "2027-01-09T22:00:00Z", true},
		"closed":                     {night, "2027-01-10T01:00:00Z", "2027-01-16T22:00:00Z", false},
		"early on its own day":       {night, "2027-01-09T00:00:00Z", "2027-01-09T22:00:00Z", false},
		"summer":                     {night, "2027-07-10T21:00:00Z", "2027-07-10T21:00:00Z", true},
		"a skipped time in the east": {paris, "2027-03-28T01:00:00Z", "2027-03-28T01:00:00Z", true},
		"a skipped time in the west": {newYork, "2027-03-14T06:45:00Z", "2027-03-14T07:00:00Z", false},
		"a time that comes twice":    {paris, "2027-10-31T00:45:00Z", "2027-10-31T01:30:00Z", false},
		"over a day of 23 hours":     {whole, "2027-03-28T22:15:00Z", "2027-03-27T22:30:00Z", true},
		"another date than in UTC": {Window{Days: []string{"mon"}, Start: "01:00", Hours: 1, TimeZone: "Pacific/Auckland"}, "2027-01-10T12:10:00Z",
			"2027-01-10T12:00:00Z", true},
		"every day": {Window{Start: "03:00", Hours: 3, TimeZone: "UTC"}, "2027-12-31T06:00:00Z", "2028-01-01T03:00:00Z", false},
	} {
		now, err := time.Parse(time.RFC3339, c.now)
		if err != nil {
			t.Fatal(err)
		}
		if next := c.Next(now).UTC().Format(time.RFC3339); next != c.next || c.Open(now) != c.open {
			t.Errorf("%s: next %s, open %t; want %s, %t", name, next, c.Open(now), c.next, c.open)
		}
	}
}
