package observer

import (
	"regexp"
	"slices"
	"strings"
)

// summary has the closing lines of all plans of a run by their headings, and the whole output under an empty one.
type summary map[string]string

var summaryLine = regexp.MustCompile(`(?m)^([a-z]+): +(.*(?:\n {12}.*)*)`)

func summaryOf(output string) summary {
	s := summary{"": output}
	for _, line := range summaryLine.FindAllStringSubmatch(output, -1) {
		s[line[1]] += strings.Join(strings.Fields(line[2]), " ") + "; "
	}
	return s
}

// names reports whether one of some headings has a name, and not only a longer one.
func (s summary) names(name string, headings ...string) bool {
	if strings.TrimSpace(name) != name || name == "" { // a part of it is unknown
		return false
	}
	whole := regexp.MustCompile(`(^|\s)` + regexp.QuoteMeta(name) + `([,;\s]|$)`)
	return slices.ContainsFunc(headings, func(heading string) bool { return whole.MatchString(s[heading]) })
}

// counts also accepts a number of objects of the effect's add-on in place of its subject.
func (s summary) counts(e Effect, heading string) bool {
	return s.names(e.Subject, heading) || s.names("more of "+e.addOn, heading) || s.names("objects of "+e.addOn, heading)
}

func (s summary) deletes(e Effect) bool {
	return s.counts(e, "deletes") || s.names("add-on "+e.addOn, "deletes")
}

// leavesOpen reports whether the plan says that another program decides, or that it could not look.
func (s summary) leavesOpen(e Effect) bool {
	return s.counts(e, "unknown") || s.names(e.addOn, "unknown") ||
		slices.ContainsFunc(e.causes, func(cause string) bool { return s.names(cause, "unknown", "deletes") })
}

func (s summary) disturbs(node string) bool {
	return s.names(node, "reboots", "deletes", "drains") || s.names("nodes", "reboots", "drains")
}

func (s summary) announces(e Effect) bool {
	switch e.What {
	case Rebooted:
		return s.disturbs(e.node)
	case Replaced:
		return s.restarts(e) || s.deletes(e) || s.leavesOpen(e) || s.disturbs(e.node)
	case Killed: // no release may end work that has begun
		return false
	case Stopped:
		return s.counts(e, "stops") || s.deletes(e) || s.leavesOpen(e)
	case Started: // the Jobs of bastide's own add-ons are known, so their lines are enough
		builtIn := strings.HasPrefix(e.Subject, "Job kube-system/") || strings.HasPrefix(e.Subject, "Job cert-manager/")
		return s.counts(e, "runs") || s.leavesOpen(e) || (builtIn && s.names(e.Subject, ""))
	case Deleted:
		return s.deletes(e) || s.leavesOpen(e)
	case VolumeLost:
		return s["loses"] != "" || s.counts(e, "retains")
	case FieldsLost:
		return s.names(e.Subject, "loses") || strings.Contains(s["loses"], " more of ")
	case Readdressed:
		return s["changes"] != ""
	}
	return false
}

// restarts knows that Talos runs the pods that belong to no add-on in kube-system.
func (s summary) restarts(e Effect) bool {
	ofTalos := e.addOn == "" && strings.Contains(e.Subject, " kube-system/")
	return s.names(e.addOn, "restarts") || (ofTalos && s["restarts"] != "") ||
		(strings.Contains(e.Subject, " kube-system/") && s.names(e.node, "restarts"))
}
