package chart

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// findTimeFields warns of the fields that depend on the time, because charts always see the same time. It finds them by
// rendering once more with another time, and ignores those in metadata. Such a field of a Secret can be a key, so it is
// also added to Random.Times and keeps the value that the cluster has.
func (r *renderer) findTimeFields(blank *pass, out *Rendered) {
	warn := func(what string) {
		out.Warnings = append(out.Warnings,
			what+" depends on the time, which for a chart is always "+clock.Format(time.DateOnly)+
				"; if that matters, set it in the values")
	}
	d := newRandomFuncs(blanks)
	d.clock = clock.AddDate(31, 9, 25).Add(13*time.Hour + 41*time.Minute + 53*time.Second)
	later, err := r.run(d)
	var changed []changedField
	if err == nil {
		changed, err = compare(blank, later)
	}
	if err != nil {
		warn("the chart")
	}
	for _, s := range changed {
		if strings.Contains(s.path, "metadata.") {
			continue
		}
		name := nameOf(blank.documents[s.document].Object)
		if !blank.documents[s.document].upgrade {
			warn(fmt.Sprintf("%s of %s %s", s.path, name.Kind, name.Name))
		}
		at := spans(s.other, s.text)
		if name.Kind == "Secret" && len(at) > 0 && at[0].from == 0 && !strings.Contains(s.text, "\n") {
			out.Random = cmp.Or(out.Random, &Random{Calls: blank.calls(), Upgrades: r.upgrades})
			out.Random.Times = append(out.Random.Times, Spot{Object: name, Field: s.path, Before: []string{`\A`}})
			if !slices.Contains(out.Random.Objects, name) {
				out.Random.Objects = append(out.Random.Objects, name)
			}
		}
	}
}

// calls returns the random calls of a rendering without keys, so that all of them stay blanks.
func (p *pass) calls() []Call {
	var out []Call
	for _, d := range p.recorded {
		out = append(out, Call{Function: d.function})
	}
	return out
}
