package preflight

import (
	"fmt"
	"maps"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/offers"
)

// Account is what an account may have, and has. The zero value is a new account, as far as Scaleway publishes that.
type Account struct {
	Quotas   offers.Quotas // empty if they could not be read
	Existing []scaleway.Counted

	lost []scaleway.Counted // in a rebuild, what the lost estate's place has besides
}

// demand is what is wanted of one quota.
type demand struct {
	kind   string         // a type of server, or another key of published
	noun   string         // in the plural
	names  []string       // of the quota
	wanted map[string]int // by zone
	who    string         // the subject and verb of the message, such as "the plan creates"
	less   string         // the advice for needing less
	vague  bool           // the quota of another product may have the same title
}

func (d *demand) total() (sum int) {
	for _, n := range d.wanted {
		sum += n
	}
	return sum
}

// takes is how much of the demand's quota a resource uses.
func (d *demand) takes(h scaleway.Counted) int {
	switch {
	case d.kind == storage:
		return gigabytes(h.Size)
	case h.Type == d.kind, h.Type == "" && d.kind == addresses:
		return 1
	}
	return 0
}

// demands are by kind.
type demands map[string]*demand

func (all demands) add(d demand, zone string) { all.addMany(d, zone, 1) }

func (all demands) addMany(d demand, zone string, n int) {
	if n <= 0 {
		return
	}
	if all[d.kind] == nil {
		d.wanted = map[string]int{}
		all[d.kind] = &d
	}
	all[d.kind].wanted[zone] += n
}

func instances(kind, who, less string) demand {
	return demand{kind: kind, noun: "Instances of the type " + kind, names: []string{offers.TypeQuota(kind)},
		who: who, less: less}
}

const (
	askForMore = "verify your identity or ask Scaleway's support for more in the console (Organization, Quotas)"
	otherNodes = "change type or count in the file"
)

// Fits returns the quotas that the account would exceed with these nodes.
func (a Account) Fits(nodes []estate.Node) List { return a.Advise(nodes, nil) }

// Advise is Fits with advice that names other types and zones. room can be nil.
func (a Account) Advise(nodes []estate.Node, room *Room) List {
	all := demands{}
	for _, n := range nodes {
		all.add(instances(n.Type, "the file has", otherNodes), n.Zone)
	}
	if room != nil {
		room.advise(all)
	}
	return a.compare(all).causedBy(problem.QuotaTooSmall)
}

func (a Account) compare(all demands) (out List) {
	for _, kind := range slices.Sorted(maps.Keys(all)) {
		out = append(out, a.exceeds(all[kind])...)
	}
	return out
}

// exceeds compares a demand with the quota of each place. Only what Scaleway says about this account is certain.
func (a Account) exceeds(d *demand) (out List) {
	seen := map[offers.Quota]bool{}
	for _, zone := range slices.Sorted(maps.Keys(d.wanted)) {
		q, known := a.Quotas.Of(zone, d.names...)
		if seen[q] || q.Unlimited {
			continue
		}
		seen[q] = true
		more, have := a.count(d, q)
		needs := fmt.Sprintf("%s %d %s and the project has %d", d.who, more, d.noun, have)
		if _, lost := (Account{Existing: a.lost}).count(d, q); lost > 0 {
			needs = fmt.Sprintf("%s %d %s, while %d are in use at the lost estate's place and %d elsewhere in the project",
				d.who, more, d.noun, lost, have)
			have += lost
		}
		switch {
		case !known:
			out = append(out, a.guess(d.kind, more+have, needs, d.less)...)
		case more+have > q.Limit:
			out = append(out, refuse(onlyHas(d.kind, q), needs, askForMore+", or "+d.less).blocksIf(!d.vague)...)
		}
	}
	return out
}

// count is how many are wanted and held where a quota counts.
func (a Account) count(d *demand, q offers.Quota) (more, have int) {
	for zone, n := range d.wanted {
		if q.Covers(zone) {
			more += n
		}
	}
	for _, h := range a.Existing {
		if q.Covers(h.Zone) {
			have += d.takes(h)
		}
	}
	return more, have
}

func onlyHas(kind string, q offers.Quota) string {
	if q.Where != "" {
		kind += " in " + q.Where
	}
	return fmt.Sprintf("your quota for %s is %d", kind, q.Limit)
}

// guess compares a number with the published quota. If the account's list has no quota for a type and none is
// published, nothing speaks against it.
func (a Account) guess(kind string, n int, needs, less string) List {
	what := "the quota of " + kind + " may be too small"
	listed := len(a.Quotas) > 0
	yours, do := "yours could not be read",
		"; bastide reads quotas if the API key has ProjectReadOnly and OrganizationReadOnly"
	if listed {
		yours, do = "Scaleway's list does not have yours", ""
	}
	do = "look it up; if it is too small, " + askForMore + ", or " + less + do
	switch q, known := published[kind]; {
	case known && n > q[0]:
		return warn(what,
			fmt.Sprintf("%s; a new account may have %d, one with a verified identity %d, and %s", needs, q[0], q[1], yours), do)
	case !known && !listed:
		return warn(what, needs+"; Scaleway publishes no quota for it, some accounts have none, and "+yours, do)
	}
	return nil
}
