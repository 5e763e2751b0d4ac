// Package quorum does the arithmetic of an etcd cluster: who votes, how many must agree, and
// whether a member may go. A member that did not answer counts as unhealthy. The package also draws
// the result, so that a refusal can show its reason.
package quorum

import (
	"cmp"
	"fmt"
	"slices"
)

// Member is an entry of etcd's member list with its state. Only the ID identifies it: names can be
// empty or used twice.
type Member struct {
	ID      uint64
	Name    string // for people; empty if the member has never started
	Node    string // the estate's node that it runs on; empty if there is none
	Voter   bool   // false for a learner, which replicates but does not vote
	Healthy bool   // its etcd answered without errors; an alarm is none
	Leader  bool
	Alarms  []string // such as NOSPACE or CORRUPT
	Note    string   // what is wrong, in a few words
}

type Members []Member

// Quorum is how many voters must agree: a majority of all of them, healthy or not.
func (ms Members) Quorum() int { return ms.voters()/2 + 1 }

// Has reports whether the cluster has a quorum now.
func (ms Members) Has() bool { return ms.voters() > 0 && ms.healthy() >= ms.Quorum() }

// Spare is how many more healthy voters the cluster can lose. It is negative if the quorum is lost.
func (ms Members) Spare() int { return ms.healthy() - ms.Quorum() }

// On returns the member on a node of the estate.
func (ms Members) On(node string) (Member, bool) {
	return ms.first(func(m Member) bool { return m.Node == node && node != "" })
}

// Strangers are the members outside the estate's nodes.
func (ms Members) Strangers() Members {
	return slices.DeleteFunc(ms.sorted(), func(m Member) bool { return m.Node != "" })
}

// CanLose reports whether a member may be down for a while, for example during a reboot. It stays
// in the member list, so the quorum does not change. If it may not, why has the numbers.
func (ms Members) CanLose(id uint64) (ok bool, why string) {
	m, known := ms.with(id)
	if !known {
		return false, fmt.Sprintf("%x is not a member", id)
	}
	if why := ms.unsettled(id); why != "" {
		return false, why
	}
	if !m.Voter || !m.Healthy {
		return true, "" // it does not count towards the quorum now
	}
	return ms.enough(ms.healthy()-1, ms.Quorum(), m)
}

// CanRemove reports whether a member may be removed from the member list. That leaves fewer voters,
// and may lower the quorum.
func (ms Members) CanRemove(id uint64) (ok bool, why string) {
	m, known := ms.with(id)
	if !known {
		return false, fmt.Sprintf("%x is not a member", id)
	}
	if !ms.Has() {
		return false, fmt.Sprintf("quorum is lost: %d of %d voters are healthy and %d are needed, so etcd cannot change its membership",
			ms.healthy(), ms.voters(), ms.Quorum())
	}
	if why := ms.unsettled(id); why != "" {
		return false, why
	}
	after := slices.DeleteFunc(slices.Clone(ms), func(m Member) bool { return m.ID == id })
	if after.voters() == 0 {
		return false, ms.label(m) + " is the last voter"
	}
	return after.enough(after.healthy(), after.Quorum(), m)
}

// unsettled names another member's problem that has to be solved first. A learner outside the
// estate never becomes a voter, so bastide does not wait for it.
func (ms Members) unsettled(id uint64) string {
	for _, m := range ms.sorted() {
		switch {
		case m.ID == id:
		case !m.Voter && m.Node != "":
			return ms.label(m) + " is still a learner; one change at a time"
		case slices.Contains(m.Alarms, Corrupt): // its vote is no substitute for that of a member with good data
			return ms.label(m) + " has raised " + Corrupt
		}
	}
	return ""
}

func (ms Members) enough(left, needed int, without Member) (bool, string) {
	if left >= needed {
		return true, ""
	}
	return false, fmt.Sprintf("without %s %d of %d voters would be healthy and %d are needed", ms.label(without), left, ms.voters(), needed)
}

func (ms Members) voters() int { return ms.count(func(m Member) bool { return m.Voter }) }

func (ms Members) healthy() int { return ms.count(func(m Member) bool { return m.Voter && m.Healthy }) }

func (ms Members) count(which func(Member) bool) int {
	n := 0
	for _, m := range ms {
		if which(m) {
			n++
		}
	}
	return n
}

func (ms Members) with(id uint64) (Member, bool) {
	return ms.first(func(m Member) bool { return m.ID == id })
}

func (ms Members) first(which func(Member) bool) (Member, bool) {
	if i := slices.IndexFunc(ms, which); i >= 0 {
		return ms[i], true
	}
	return Member{}, false
}

// label is the member's name. If the name is not unique, it includes the ID.
func (ms Members) label(m Member) string {
	switch {
	case m.Name == "":
		return fmt.Sprintf("member %x", m.ID)
	case slices.ContainsFunc(ms, func(o Member) bool { return o.Name == m.Name && o.ID != m.ID }):
		return fmt.Sprintf("%s (%x)", m.Name, m.ID)
	}
	return m.Name
}

// sorted sorts by name, then by ID.
func (ms Members) sorted() Members {
	out := slices.Clone(ms)
	slices.SortFunc(out, func(a, b Member) int { return cmp.Or(cmp.Compare(ms.label(a), ms.label(b)), cmp.Compare(a.ID, b.ID)) })
	return out
}
