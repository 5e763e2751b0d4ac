package etcd

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/talos/quorum"
)

// Membership merges the members that the nodes list. Lists that differ mean two clusters, or a
// change in progress. A learner cannot list members.
func Membership(nodes []Node, at map[string]netip.Addr) (quorum.Members, string) {
	var list []Member
	var teller, split string
	for _, n := range nodes {
		if len(n.Members) == 0 {
			continue
		}
		if teller == "" {
			list, teller = n.Members, n.Node
			continue
		}
		if !slices.Equal(ids(list), ids(n.Members)) {
			split = fmt.Sprintf("%s and %s list different members", teller, n.Node)
		}
		if len(n.Members) > len(list) {
			list, teller = n.Members, n.Node
		}
	}
	owners, twins := owners(nodes, list, at)
	if twins != "" {
		split = twins
	}
	var out quorum.Members
	for _, m := range list {
		q := quorum.Member{ID: m.ID, Name: m.Name, Voter: !m.Learner}
		n, owned := owners[m.ID]
		switch {
		case owned && n.MemberID == m.ID:
			q.Healthy = n.Problem == ""
			q.Leader = n.Leader
			q.Note = n.Problem
		case owned:
			q.Note = n.Problem
		case m.Name == "":
			q.Note = "it was added but never started, and no node of the estate has it"
		default:
			q.Note = "no node of the estate has it"
		}
		if owned {
			q.Node, q.Name = n.Node, n.Node
		}
		out = append(out, q)
	}
	return out, split
}

// owners says, by member ID, which node each member runs on. A node tells its ID; if it does not,
// its address decides, which etcd gives to one member only. Names decide nothing: a node that was
// recreated can have left a member of the same name.
func owners(nodes []Node, list []Member, at map[string]netip.Addr) (byID map[uint64]Node, twins string) {
	byID = map[uint64]Node{}
	for _, n := range nodes {
		if n.MemberID == 0 {
			continue
		}
		if other, taken := byID[n.MemberID]; taken {
			twins = fmt.Sprintf("%s and %s both say that they are member %x", other.Node, n.Node, n.MemberID)
		}
		byID[n.MemberID] = n
	}
	for _, n := range nodes {
		if n.MemberID != 0 || !at[n.Node].IsValid() {
			continue
		}
		for _, m := range list {
			if _, taken := byID[m.ID]; !taken && m.Peer == at[n.Node] {
				byID[m.ID] = n
			}
		}
	}
	return byID, twins
}

// clusters groups the nodes by cluster. Lists without a common member are of two clusters. Lists
// that overlap are of one that grew or shrank meanwhile.
func clusters(nodes []Node) [][]Node {
	var out [][]Node
	for _, n := range nodes {
		if len(n.Members) == 0 {
			continue
		}
		mine := []Node{n}
		out = slices.DeleteFunc(out, func(cluster []Node) bool {
			same := slices.ContainsFunc(cluster, func(o Node) bool { return overlap(ids(o.Members), ids(n.Members)) })
			if same {
				mine = append(slices.Clone(cluster), mine...)
			}
			return same
		})
		out = append(out, mine)
	}
	return out
}

// divided describes the clusters if there are several. Talos does not tell a cluster's ID, so the
// members tell them apart.
func divided(nodes []Node) string {
	all := clusters(nodes)
	if len(all) < 2 {
		return ""
	}
	var parts []string
	for _, cluster := range all {
		var names []string
		for _, n := range cluster {
			names = append(names, fmt.Sprintf("%s (member %x)", n.Node, n.MemberID))
		}
		parts = append(parts, strings.Join(names, " and "))
	}
	return fmt.Sprintf("%d etcd clusters: %s", len(all), strings.Join(parts, "; "))
}

// RefuseDivided leaves it to the user which of two clusters to keep.
func (c *Client) RefuseDivided(h Health) error {
	return outcome.Refuse("there are "+h.Divided, "each has data of its own, and they cannot be merged", c.KeepOne(h))
}

// KeepOne is the advice for an etcd that is divided into several clusters.
func (c *Client) KeepOne(h Health) advice.Advice {
	last := clusters(h.Nodes)[1][0].Node
	return advice.Sayf("decide which cluster to keep: `%s` shows the size of each; then reset each node of the other, "+
		"which deletes its etcd data and lets it join: `%s`", c.Reach.Talosctl(last, "etcd", "status"), c.ResetCommand(last))
}

// Strangers are the members without a node. Voters among them raise the quorum and never vote.
func (c *Client) Strangers(h Health) []plan.Stray {
	var out []plan.Stray
	for _, m := range h.Members.Strangers() {
		why := "no node of the estate has it"
		if m.Voter {
			why += ", and it counts towards quorum"
		}
		if ok, not := h.Members.CanRemove(m.ID); ok {
			why += fmt.Sprintf("; remove it with `%s`", c.RemoveMember(h, m.ID))
		} else {
			why += "; it cannot be removed yet: " + not
		}
		out = append(out, plan.Stray{Kind: "etcd-member", Name: m.Name, CloudID: fmt.Sprintf("%x", m.ID), Why: why})
	}
	return out
}

func overlap(a, b []uint64) bool {
	return slices.ContainsFunc(a, func(id uint64) bool { return slices.Contains(b, id) })
}

// ids are the members' IDs, sorted.
func ids(members []Member) []uint64 {
	var out []uint64
	for _, m := range members {
		out = append(out, m.ID)
	}
	slices.Sort(out)
	return out
}

// peer is the address in a member's first peer URL.
func peer(urls []string) netip.Addr {
	for _, text := range urls {
		u, err := url.Parse(text)
		if err != nil {
			continue
		}
		if at, err := netip.ParseAddrPort(u.Host); err == nil {
			return at.Addr()
		}
	}
	return netip.Addr{}
}
