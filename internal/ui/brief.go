package ui

import "bastide/internal/plan"

func (t *text) Brief() { t.brief.Store(!t.o.Verbose && !t.o.JSON) }

func (t *text) Detail(s string) {
	switch {
	case !t.brief.Load():
		t.Notice(s)
	case t.o.Heartbeat != nil:
		t.o.Heartbeat.Note(s)
	}
}

// leavesOut reports whether a brief printer omits a plan. It shows a plan that cannot be applied, or that loses data.
func (t *text) leavesOut(p plan.Plan) bool {
	return t.brief.Load() && len(p.Having(plan.Refuse))+len(p.Having(plan.Unknown))+len(p.Losing()) == 0
}
