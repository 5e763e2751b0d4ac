package plan

// Unmask returns the changes of a step with their secret values. It is a function, so that nothing that prints, stores
// or hashes a plan can include those values.
type Unmask func() ([]string, error)

// MaskedStep is a step whose changes can be shown with their secret values.
type MaskedStep struct {
	ID     string
	Unmask Unmask `json:"-"`
}

// maskedSteps returns the steps that differ from the file and can be unmasked, including held add-ons.
func maskedSteps(actions []Action, live Live) (all []MaskedStep) {
	for _, a := range actions {
		leftFrozen := a.Step.Turns.Frozen && a.Op == Keep
		if unmask := live.Steps[a.Step.ID].Unmask; unmask != nil && !leftFrozen {
			all = append(all, MaskedStep{a.Step.ID, unmask})
		}
	}
	return all
}
