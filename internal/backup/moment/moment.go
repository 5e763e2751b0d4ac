// Package moment reads the times and IDs with which a user names a snapshot, a restore point or a copy.
package moment

import (
	"slices"
	"strings"
	"time"
)

// Latest stands for the newest backup that no restore took.
const Latest = "latest"

var (
	toTheSecond = []string{"2006-01-02T15:04:05", time.DateTime, "20060102T150405", "20060102-150405"}
	rougher     = []string{"2006-01-02T15:04", "2006-01-02 15:04", time.DateOnly}
	// Other names of zones are ambiguous, and Go would take them for UTC.
	zones = []string{"", " UTC", "Z07:00", "Z0700", "Z07", " Z07:00", " Z0700", " -0700 MST"}
)

// Parse reads a time. Without a zone it is in UTC, like the IDs.
func Parse(text string) (at time.Time, ok bool) {
	return parse(text, slices.Concat(toTheSecond, rougher))
}

func parse(text string, layouts []string) (time.Time, bool) {
	text = strings.ToUpper(strings.TrimSpace(text))
	for _, layout := range layouts {
		for _, zone := range zones {
			if layout == time.DateOnly && strings.Contains(zone, "07") { // 2026-12-24-12 names no zone
				continue
			}
			if at, err := time.Parse(layout+zone, text); err == nil {
				return at.UTC(), true
			}
		}
	}
	return time.Time{}, false
}

// ID turns any spelling of a second into the ID of that second. Other texts stay as they are.
func ID(text string) string {
	if at, ok := parse(text, toTheSecond); ok {
		return at.Format(time.RFC3339)
	}
	return text
}

// Suggest names the IDs that begin like an unknown one, as the end of a sentence. It is empty if none does.
func Suggest(text string, ids []string) string {
	prefix := strings.TrimSuffix(strings.Replace(strings.TrimSuffix(text, " UTC"), " ", "T", 1), "Z")
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !strings.HasPrefix(id, prefix) })
	if len(ids) == 0 || len(ids) > 3 {
		return ""
	}
	return "; did you mean " + strings.Join(ids, " or ") + "?"
}
