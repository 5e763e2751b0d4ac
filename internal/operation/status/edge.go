package status

// edge makes a failed order a problem. One that may yet succeed leaves the estate healthy.
func (j *judge) edge() {
	for _, t := range j.Edge {
		if t.Failed {
			j.add(newProblem(rankRest, causeHostUnserved, t.Subject, t.What+": "+t.Why).advise(t.Fix))
		} else {
			j.out.Pending = append(j.out.Pending, t.String())
		}
	}
}
