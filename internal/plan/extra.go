package plan

import "slices"

// Extra is a change that is not a step, such as the end of an estate's protection.
type Extra struct {
	Text     string // what the plan says
	Question string // for the confirmation prompt; empty for bookkeeping, which needs no consent

	// Key stands for the change in the plan's ID. It must not depend on the command, the API key or the machine, so it
	// is empty for a change that plan cannot see with a read-only API key.
	Key string

	AlsoPending bool // the JSON of a plan without steps has it under pending too, where programs read it
}

// NeedsConsent reports whether a plan changes more than bastide's bookkeeping.
func (p Plan) NeedsConsent() bool { return !p.Empty() || len(p.ExtraQuestions()) > 0 }

// ExtraTexts describes the changes that are not steps.
func (p Plan) ExtraTexts() []string { return p.ofExtras(func(e Extra) string { return e.Text }) }

// ExtraQuestions returns what the user has to confirm in addition to the steps.
func (p Plan) ExtraQuestions() []string {
	return p.ofExtras(func(e Extra) string { return e.Question })
}

// ExtraKeys returns what the plan's ID covers in addition to the steps.
func (p Plan) ExtraKeys() []string { return p.ofExtras(func(e Extra) string { return e.Key }) }

// ofExtras returns the distinct values of a field, without the empty one.
func (p Plan) ofExtras(field func(Extra) string) (values []string) {
	for _, e := range p.Extras {
		if value := field(e); value != "" && !slices.Contains(values, value) {
			values = append(values, value)
		}
	}
	return values
}
