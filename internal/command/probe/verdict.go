package probe

import "slices"

// Verdict lists the beliefs on which the file relies, and which are wrong or still open.
type Verdict struct {
	Wrong   []Result
	Unknown []Result
	Unpaid  []string // the beliefs of sets that did not run
	Sets    []string // those sets
}

// Verdict returns what the user still has to act on. A belief that Scaleway documents needs no paid set.
func (r *Report) Verdict() Verdict {
	var v Verdict
	isDocumented := func(name string) bool { return DocumentedIn(name) != "" }

	for _, x := range r.Results {
		switch {
		case x.Blocks:
			v.Wrong = append(v.Wrong, x)
		case x.Needed && x.Answer == Unknown:
			v.Unknown = append(v.Unknown, x)
		}
	}

	for _, o := range r.NotRun {
		if open := slices.DeleteFunc(slices.Clone(o.Needed), isDocumented); len(open) > 0 {
			v.Unpaid = append(v.Unpaid, open...)
			v.Sets = append(v.Sets, string(o.Set))
		}
	}
	return v
}
