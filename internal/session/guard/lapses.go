package guard

import (
	"slices"
	"strings"

	"bastide/internal/scaleway/identity"
)

func (c *Changes) policyLapses(what string, names []string) {
	c.Lapses = append(c.Lapses, Lapse{OfPolicy, what + " " + strings.Join(names, ", ")})
}

// widerFor names those to whom a policy gives other access than the wanted one, unless that gives them all of it. It
// omits principals that IAM denies object storage, and those that the policy does not list yet.
func (p policy) widerFor(all []identity.Principal, wanted policy) (names []string) {
	for _, who := range all {
		allowed := wanted.statementsOf(who)
		unlimited := len(allowed) > 0 && allowed[0].Sid == wholeBucket
		exceeds := slices.ContainsFunc(p.statementsOf(who), func(have statement) bool {
			return !slices.ContainsFunc(allowed, have.within)
		})
		if exceeds && !unlimited && who.UsesObjects() {
			names = append(names, who.Name)
		}
	}
	return names
}

// statementsOf returns the statements that admit a user or an application.
func (p policy) statementsOf(who identity.Principal) []statement {
	return slices.DeleteFunc(slices.Clone(p.Statement), func(s statement) bool {
		return !slices.Contains(s.Principal.SCW, principalID(who)) && !slices.Contains(s.Principal.SCW, "*")
	})
}

// within reports whether a statement names no action and no resource that another one lacks.
func (s statement) within(other statement) bool {
	subset := func(some, all stringList) bool {
		return !slices.ContainsFunc(some, func(item string) bool { return !slices.Contains(all, item) })
	}
	return subset(s.Action, other.Action) && subset(s.Resource, other.Resource)
}
