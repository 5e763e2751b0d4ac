package estate

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

const anyWeekday = `(sun(day)?|mon(day)?|tue(sday)?|wed(nesday)?|thu(rsday)?|fri(day)?|sat(urday)?)`

var (
	windowDays = form{
		spell:   spellWeekday,
		expand:  weekdaysOfRange,
		written: func(string) string { return caseless(`^` + anyWeekday + `( *- *` + anyWeekday + `)?$`) },
		blank:   "it could mean every day, or none",
		fill:    "name days, such as [sat], or remove the line for every day",
	}
	windowStart = form{
		spell:   spellTimeOfDay,
		written: func(pattern string) string { return strings.TrimSuffix(pattern, "$") + "(:00)?$" },
	}
	windowHours = form{
		spell:   spellHours,
		written: func(pattern string) string { return pattern + "|" + writtenDuration },
	}
	durationOrNever = form{
		spell:   spellDurationOrNever,
		written: func(string) string { return writtenDuration + "|" + caseless("^never$") },
	}
	// safeDuration is durationOrNever for a field whose default is a time.
	safeDuration = form{
		spell:   durationOrNever.spell,
		written: durationOrNever.written,
		empty:   "write a time or never, or remove the line",
	}
)

// spellWeekday returns the three-letter name of a day, from that name or the whole one in any letter case.
func spellWeekday(text string) string {
	for day := time.Sunday; day <= time.Saturday; day++ {
		if strings.EqualFold(text, day.String()) {
			return weekdays[day]
		}
	}
	return choice(weekdays)(text)
}

// weekdaysOfRange lists the days of a range such as fri-mon. It returns nil for any other text, and for mon-mon,
// which could be a day or a week.
func weekdaysOfRange(text string) []string {
	from, to, _ := strings.Cut(text, "-")
	first := slices.Index(weekdays, spellWeekday(strings.TrimSpace(from)))
	last := slices.Index(weekdays, spellWeekday(strings.TrimSpace(to)))
	if first < 0 || last < 0 || first == last {
		return nil
	}
	if last < first {
		last += len(weekdays)
	}
	return slices.Repeat(weekdays, 2)[first : last+1]
}

func spellTimeOfDay(text string) string {
	if short := strings.TrimSuffix(text, ":00"); timeOfDay.MatchString(short) {
		return short
	}
	return text
}

func spellHours(text string) string {
	if hours, whole := strings.CutSuffix(SpellDuration(text), "h"); whole {
		return hours
	}
	return text
}

func spellDurationOrNever(text string) string {
	if strings.EqualFold(text, "never") {
		return ""
	}
	return SpellDuration(text)
}

func isTimeZone(name string) bool {
	_, err := time.LoadLocation(name)
	return err == nil && name != "Local" && zoneName.MatchString(name)
}

var (
	zoneInitial      = regexp.MustCompile(`(^|[/_-])[a-z]`)
	zoneAbbreviation = regexp.MustCompile(`\b(Utc|Gmt|Us|[CEMW]et)\b`)
)

// spellTimeZone gives the name of a zone its usual capitals. Go cannot list the zones, so an irregular name such as
// Antarctica/McMurdo has to be exact.
func spellTimeZone(text string) string {
	usual := zoneInitial.ReplaceAllStringFunc(strings.ToLower(text), strings.ToUpper)
	usual = zoneAbbreviation.ReplaceAllStringFunc(usual, strings.ToUpper)
	if !isTimeZone(text) && isTimeZone(usual) {
		return usual
	}
	return text
}
