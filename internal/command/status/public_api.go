package status

import (
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/session/member"
)

// AdviceWithoutAPI returns the advice for a reader who cannot use the Talos API, and gets no answer from Kubernetes.
func AdviceWithoutAPI(v *session.Survey) advice.Advice {
	if v.UsesPublicAPI() {
		return advice.Sayf("%s; if it is, %s", member.CheckAddress, AskAdmin)
	}
	return AskAdmin
}

// publicAPIStep adds the problem of a part of the public endpoint. It explains no other problem of the estate, and
// none explains a wider access list.
func (j *judge) publicAPIStep(a plan.Action, causes ...*finding) {
	want, _ := a.Step.Spec.(blueprint.LBFrontend)
	have, exists := j.Survey.Live.Steps[a.Step.ID].Spec.(blueprint.LBFrontend)
	extra := alsoAdmitted(have.Rules, j.Survey.Estate.Kubernetes.PublicAPI.CIDRs)
	if !exists || have.Backend == want.Closed || len(extra) == 0 {
		j.addStep(a, j.ofStep(a), causes...)
		return
	}

	j.add(newFinding(rankRest, problem.DiffersFromFile, a.Step.ID,
		"the public endpoint's access list is wider than the file: it also admits "+strings.Join(extra, ", ")).
		run(advice.Up(), "limits it to kubernetes.publicApi.cidrs"))
}

// alsoAdmitted lists what the rules allow beyond some ranges. A client that no rule matches gets in.
func alsoAdmitted(rules []string, listed []estate.Prefix) (extra []string) {
	end := slices.Index(rules, blueprint.AccessRule("deny", blueprint.Everybody))
	if end < 0 {
		return []string{"every address that no rule denies"}
	}

	for _, rule := range rules[:end] {
		ranges, allows := strings.CutPrefix(rule, "allow ")
		if !allows {
			continue
		}

		inverted := strings.HasPrefix(ranges, scaleway.InvertedRule)
		unlisted := slices.DeleteFunc(strings.Fields(ranges), func(word string) bool {
			return !inverted && withinRanges(word, listed)
		})
		if len(unlisted) > 0 {
			extra = append(extra, strings.Join(unlisted, " "))
		}
	}
	return extra
}

// withinRanges reports whether a word is a CIDR that lies within one of the ranges.
func withinRanges(word string, ranges []estate.Prefix) bool {
	cidr, err := netip.ParsePrefix(word)
	if err != nil {
		return false
	}

	return slices.ContainsFunc(ranges, func(r estate.Prefix) bool {
		return r.Bits() <= cidr.Bits() && r.Contains(cidr.Addr())
	})
}
