package up

import (
	"slices"
	"sync"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/price"
)

// deferredWarnings keeps the cluster's warnings until the first plan is shown. Those in the plan appear next to its
// summary, and the others become notices.
type deferredWarnings struct {
	operation.User
	notice func([]string) // prints each text once

	mu       sync.Mutex
	waiting  []string
	shown    []string // in the plan
	released bool
}

// deferWarnings puts itself between an environment and its user. The caller has to call release in the end.
func deferWarnings(e *operation.Env) *deferredWarnings {
	h := &deferredWarnings{User: e.User, notice: e.Warn}
	e.User = h
	return h
}

// add takes the warnings of a survey.
func (h *deferredWarnings) add(warnings []string) {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.waiting = append(h.waiting, warnings...)
	if h.released {
		h.flush()
	}
}

// ShowPlan lets the text of the first plan include its warnings.
func (h *deferredWarnings) ShowPlan(e *estate.Estate, p plan.Plan, bill *price.Bill) {
	h.mu.Lock()
	if !h.released {
		p.HeldWarnings = true
		h.shown = p.LiveWarnings
		if p.Upgrade != nil {
			h.shown = slices.Concat(h.shown, p.Upgrade.LiveWarnings)
		}
	}
	h.mu.Unlock()

	h.release()
	h.User.ShowPlan(e, p, bill)
}

// release prints the warnings that no plan shows, now and from now on.
func (h *deferredWarnings) release() {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.released = true
	h.flush()
}

func (h *deferredWarnings) flush() {
	h.notice(slices.DeleteFunc(h.waiting, func(warning string) bool { return slices.Contains(h.shown, warning) }))
	h.waiting = nil
}
