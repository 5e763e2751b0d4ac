package health

import (
	"time"

	"bastide/internal/talos/reach"
)

// Doubt is about a program that has probably failed for good.
type Doubt struct {
	part  string
	since time.Time
}

// Over says whether to give up on a program. One that runs for a moment between two failures has
// not recovered.
func (d *Doubt) Over(a Ailment, l reach.Limits) bool {
	if a.Well() || a.Part != d.part {
		*d = Doubt{part: a.Part}
	}
	if (a.likely || a.crashed) && d.since.IsZero() {
		d.since = time.Now()
	}
	return a.Final || (a.likely && time.Since(d.since) > l.Doubt) || (a.crashed && time.Since(d.since) > l.Crashing)
}
