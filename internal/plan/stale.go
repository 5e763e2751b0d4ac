package plan

import "slices"

// Stale has a line for each workload that the user has to restart after the plan, with the command.
func (p Plan) Stale() (out []string) {
	for _, a := range p.Actions {
		out = append(out, a.Stale...)
	}
	slices.Sort(out)
	return slices.Compact(out)
}
