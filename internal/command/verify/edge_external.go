package verify

import (
	"bastide/internal/edge"
	"bastide/internal/outcome/problem"
)

// externalRecord judges a lookup from here. One from a pod cannot tell a missing record from a failed lookup.
func externalRecord(r edge.Record) result {
	name := "edge: " + r.Host.Name + " in DNS"
	switch {
	case r.Unknown != nil:
		return notRun(name, r.Unknown)
	case r.Wrong != "":
		return fail(problem.VerifyEdge, name, "%s", r.Wrong).withAdvice(r.Advice)
	case r.Host.CDN:
		return pass(name, "%s; the origin of its CDN was not checked", listed(texts(r.Found)))
	}
	return pass(name, "%s", listed(texts(r.Found)))
}

// misdirected names the hosts that can get no certificate until their records change.
func misdirected(records []edge.Record) (names []string) {
	for _, r := range records {
		if r.Wrong != "" && r.Host.Issuer == "" {
			names = append(names, r.Host.Name)
		}
	}
	return names
}
