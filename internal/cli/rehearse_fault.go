package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/rehearsal"
	"bastide/internal/ui"
)

// disasters lists what --fault can rehearse, in lines that fit into the help.
func disasters() string {
	var lines []string
	for names := range slices.Chunk(rehearsal.DisasterNames(), 4) {
		lines = append(lines, strings.Join(names, ", "))
	}
	return strings.Join(lines, ",\n")
}

// runDisaster plays one disaster and checks what bastide does about it.
func (r *rehearser) runDisaster(ctx context.Context, d rehearsal.Disaster) {
	r.disaster = d.Name
	r.ui.Notice(d.Name + ": " + d.Story)
	for _, act := range d.Acts {
		if r.failed {
			return
		}
		at := time.Now()
		args, environ, err := r.play.Prepare(ctx, r.file, act)
		if err != nil {
			r.check(act.Title, func() (bool, string) { return false, err.Error() })
			return
		}
		r.play.Further = environ
		if act.Kill > 0 {
			r.runKilled(ctx, act, args)
		} else if words := r.run(ctx, act.Title, act.Want, args...); !strings.Contains(words, act.Says) {
			r.check("it says why", func() (bool, string) { return false, fmt.Sprintf("its messages lack %q: %s", act.Says, words) })
		}
		r.reportAct(ctx, act, at)
	}
}

func (r *rehearser) runKilled(ctx context.Context, act rehearsal.Act, args []string) {
	from, recorded := r.play.Elapsed(), r.record(act.Title, args)
	kills, code, err := r.play.RunKilled(ctx, act.Kill, args...)
	passed := err == nil && code == act.Want
	recorded(passed, "")
	r.bars = append(r.bars, ui.Bar{Label: act.Title, From: from, To: r.play.Elapsed(), Failed: !passed})
	r.check(act.Title, func() (bool, string) {
		if err != nil {
			return false, err.Error()
		}
		return passed, fmt.Sprintf("killed %d times, then exit code %d", kills, code)
	})
}
