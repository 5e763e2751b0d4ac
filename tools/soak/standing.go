package main

import (
	"cmp"
	"fmt"
	"log"
	"maps"
	"slices"
	"time"
)

// standing is what the record says about a test as it is now.
type standing string

// Besides these, each recorded result is a standing.
const (
	neverRan standing = "never ran"
	changed  standing = "changed" // its script or its Go file; the product changes with every commit
)

// standings are in the order of their urgency.
var standings = []standing{standing(failed), neverRan, changed, standing(skipped), standing(partial), standing(passed)}

func (all results) standing(t test) standing {
	switch e, known := all[t.id]; {
	case !known:
		return neverRan
	case e.result != failed && e.source != t.source:
		return changed
	default:
		return standing(e.result)
	}
}

// sortByUrgency orders tests by their standing, and then by the age of their result. A partial result ranks with the
// passes, because it would otherwise take the time of every piece on a machine that cannot play the rest.
func (all results) sortByUrgency(tests []test) {
	rank := func(t test) int {
		return min(slices.Index(standings, all.standing(t)), slices.Index(standings, standing(partial)))
	}
	slices.SortStableFunc(tests, func(a, b test) int {
		return cmp.Or(rank(a)-rank(b), all[a.id].at.Compare(all[b.id].at))
	})
}

// summarise counts the tests of each part by their standing, and names those that have failed or skipped anything.
func (r record) summarise(out *log.Logger, tests []test) error {
	all, err := r.read()
	if err != nil {
		return err
	}
	all.sortByUrgency(tests)

	byPart := map[string]map[standing]int{}
	for _, t := range tests {
		if byPart[t.Part] == nil {
			byPart[t.Part] = map[standing]int{}
		}
		byPart[t.Part][all.standing(t)]++
	}

	out.Print(row("part", func(s standing) string { return string(s) }))
	for _, part := range slices.Sorted(maps.Keys(byPart)) {
		out.Print(row(part, func(s standing) string { return fmt.Sprint(byPart[part][s]) }))
	}

	oldestPass := slices.IndexFunc(tests, func(t test) bool { return all.standing(t) == standing(passed) })
	for i, t := range tests {
		e, known := all[t.id]
		if i == oldestPass {
			out.Printf("oldest pass: %s, at %s on %s", t, e.commit, e.at.Format(time.DateOnly))
		} else if known && e.result != passed {
			line := fmt.Sprintf("%s: %s, at %s on %s", e.result, t, e.commit, e.at.Format(time.DateOnly))
			if e.reason != "" {
				line += ": " + e.reason
			}
			out.Print(line)
		}
	}
	return nil
}

func row(name string, cell func(standing) string) string {
	line := fmt.Sprintf("%-8s", name)
	for _, s := range standings {
		line += fmt.Sprintf("%11s", cell(s))
	}
	return line
}
