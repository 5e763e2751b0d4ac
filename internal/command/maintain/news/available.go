package news

import (
	"fmt"

	"bastide/internal/estate"
)

// Available says in sentences which releases follow the file's versions, and how to install them. A source that has
// failed gets a sentence too, because it may have newer ones.
func Available(e *estate.Estate, r Releases) (lines []string) {
	a := newAdviser(e, r)
	add := func(p product, readErr error, towardsNext func() upgradeStep) {
		if v, is := p.patch(); is {
			lines = append(lines, fmt.Sprintf("%s %s is available: %s", p.name, p.spell(v), a.set(p, v).advice().Text))
		}
		if v, is := p.next(); is {
			lines = append(lines, fmt.Sprintf("%s %s is available: %s", p.name, p.spell(v), towardsNext().advice().Text))
		}
		if readErr != nil {
			lines = append(lines, "could not check for newer versions of "+p.name+": "+readErr.Error())
		}
	}
	add(a.talos, r.TalosErr, a.afterTalos)
	add(a.kubernetes, r.KubernetesErr, a.afterKubernetes)

	if len(lines) == 0 {
		return []string{"no newer version of Talos or Kubernetes was found"}
	}
	return lines
}
