package ui

import (
	"slices"
	"strings"
)

// joinStandIns names the add-on in each entry, and joins the add-ons that have the same advice into one entry.
func joinStandIns(all []NotRehearsed) (joined []NotRehearsed) {
	for i, n := range all {
		sameAdvice := func(other NotRehearsed) bool { return other.AddOn != "" && other.Do == n.Do }
		switch {
		case n.AddOn == "":
			joined = append(joined, n)
		case slices.IndexFunc(all, sameAdvice) == i:
			group := slices.DeleteFunc(slices.Clone(all), func(other NotRehearsed) bool { return !sameAdvice(other) })
			joined = append(joined, asOneEntry(group))
		}
	}
	return joined
}

func asOneEntry(group []NotRehearsed) NotRehearsed {
	entry := group[0]
	if len(group) == 1 {
		entry.What += " of the add-on " + entry.AddOn
		return entry
	}

	var addOns, reasons []string
	for _, n := range group {
		addOns = append(addOns, n.AddOn)
		if !slices.Contains(reasons, n.Why) {
			reasons = append(reasons, n.Why)
		}
	}
	entry.What = "the charts and manifests of the add-ons " + strings.Join(addOns, ", ")
	entry.Why = strings.Join(reasons, "\n       ")
	return entry
}
