package preflight

import (
	"context"
	"maps"
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
)

// RebuildFits returns the quotas that the plan and the new volumes of claims would exceed beside the lost estate.
// What only an estimate exceeds is a warning, because a wrong one must not prevent a recovery.
func RebuildFits(ctx context.Context, in Input, claims []Storage, u Usage) (out List) {
	all := in.rebuildDemands(claims, "the rebuild creates")
	if len(all) == 0 {
		return nil
	}
	counted, err := in.readAccount(ctx, all, false)
	if err != nil {
		return From(err).causedBy(problem.QuotaTooSmall)
	}
	counted.Existing = append(counted.Existing, u.others...)
	counted.lost = u.lost
	likely := counted
	likely.lost = slices.Concat(u.lost, u.estimated)
	if slices.ContainsFunc(in.servers(), func(s blueprint.Server) bool {
		return likely.exceeds(all[s.Type]).Err() != nil
	}) {
		room := ReadRoom(ctx, in.Cloud, likely.Quotas, in.Estate.NodeZones())
		room.account = likely
		room.advise(all)
	}
	for _, kind := range slices.Sorted(maps.Keys(all)) {
		found := counted.exceeds(all[kind])
		if len(found) == 0 {
			found = estimated(likely.exceeds(all[kind]))
		}
		out = append(out, found...)
	}
	return out.causedBy(problem.QuotaTooSmall)
}

func estimated(found List) List {
	for i, p := range found {
		found[i].Why = "by an estimate, " + p.Why
		found[i].Advice = p.Advice.And(advice.Say("if you go on and Scaleway refuses a purchase, " +
			"you can still do that, and run the command again"))
	}
	return found.blocksIf(false)
}

// rebuildDemands have advice that needs no answer from the lost estate's place. The volume of a claim comes from an
// imported snapshot.
func (in Input) rebuildDemands(claims []Storage, who string) demands {
	all := in.demands()
	for _, c := range claims {
		c.Snapshots = c.Volumes
		all.addStorage(c, who, "")
	}
	for kind, d := range all {
		d.who = who
		switch kind {
		case storage:
			d.less = "lower a count or the size of a disk in the file"
		case volumes, addresses:
			d.less = "lower a count in the file"
		case snapshots:
			d.less = "delete snapshots that you do not use in a region that answers"
		}
	}
	return all
}
