package chart

import (
	"maps"
	"slices"
	"text/template"
	"time"

	"github.com/Masterminds/sprig/v3"
)

// clock is the time that every template reads.
var clock = time.Date(2001, 2, 3, 4, 5, 6, 0, time.UTC)

// steady replaces the functions of Helm that depend on the clock, on the machine's time zone, or on the
// order of a map.
func steady(now func() time.Time) template.FuncMap {
	at := func(date any) time.Time {
		switch date := date.(type) {
		case time.Time:
			return date
		case *time.Time:
			return *date
		case int:
			return time.Unix(int64(date), 0)
		case int64:
			return time.Unix(date, 0)
		}
		return now()
	}
	original := sprig.GenericFuncMap()
	inZone, rounded := original["dateInZone"].(func(string, any, string) string), original["durationRound"].(func(any) string)
	dateInZone := func(format string, date any, zone string) string { return inZone(format, at(date), zone) }
	parse := func(format, text string) (time.Time, error) { return time.ParseInLocation(format, text, time.UTC) }
	return template.FuncMap{
		"now":          now,
		"ago":          func(date any) string { return now().Sub(at(date)).Round(time.Second).String() },
		"date":         func(format string, date any) string { return dateInZone(format, date, "UTC") },
		"dateInZone":   dateInZone,
		"date_in_zone": dateInZone,
		"durationRound": func(duration any) string {
			if since, is := duration.(time.Time); is {
				duration = now().Sub(since).String()
			}
			return rounded(duration)
		},
		"htmlDate":       func(date any) string { return dateInZone(time.DateOnly, date, "UTC") },
		"htmlDateInZone": func(date any, zone string) string { return dateInZone(time.DateOnly, date, zone) },
		"mustToDate":     parse,
		"toDate":         func(format, text string) time.Time { t, _ := parse(format, text); return t },

		"keys": func(all ...map[string]any) []string {
			out := []string{}
			for _, m := range all {
				out = append(out, slices.Sorted(maps.Keys(m))...)
			}
			return out
		},
		"values": func(m map[string]any) []any {
			out := []any{}
			for _, key := range slices.Sorted(maps.Keys(m)) {
				out = append(out, m[key])
			}
			return out
		},
	}
}
