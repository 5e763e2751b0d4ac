package ui

// SimulatedMark follows a result that comes from a simulated region.
const SimulatedMark = " (simulated)"

// Mark returns SimulatedMark for a simulated result, and otherwise nothing.
func Mark(simulated bool) string {
	if simulated {
		return SimulatedMark
	}
	return ""
}

func (t *text) simulated() bool { return t.o.Simulated != nil && t.o.Simulated() }

func (t *text) simulatedMark() string { return Mark(t.simulated()) }
