package points

import (
	"slices"
	"strings"

	"bastide/internal/backup/dumps"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

// TakeOne is the command that takes a point.
var TakeOne = advice.Bastide("backup", "create", advice.Env)

// Problem describes a point that is not whole.
func (p Point) Problem() problem.Problem {
	subject := "the restore point " + p.ID
	found := problem.Problem{Cause: problem.PointBroken, Subject: subject, What: subject + " is " + string(p.State),
		Why: p.Why, Advice: advice.Run(advice.Bastide("backup", "delete", advice.Env, p.ID),
			"deletes its remaining parts, if you do not need them")}
	if p.Unfinished {
		found.Why = "another run is creating or deleting it, or was interrupted while doing so"
	}
	if p.lostOnlyDatabases() {
		found.Why += "; it was deleted, or did not load"
	}
	if p.undoesVolumes() {
		found.Advice = advice.Run(TakeOne,
			"takes a new restore point; keep this one, because it contains the volumes from before a restore")
	}
	if len(p.originals) > 0 {
		found.Advice = p.Repair().And(advice.Sayf("or %s", found.Advice))
	}
	if p.State == Partial {
		found.Cause, found.Subject = problem.PointPartial, "the newest restore point"
		found.Advice = advice.Sayf("correct that, or give the claim the annotation %s=false; then run `%s`",
			backupAnnotation, TakeOne)
		if !slices.ContainsFunc(p.LeftOut, func(l store.LeftOut) bool { return l.Failed && l.Claim != "" }) {
			found.Advice = advice.Sayf("correct that, or set backup.postgres to false; then run `%s`", TakeOne)
		}
		if slices.ContainsFunc(p.LeftOut, func(l store.LeftOut) bool { return l.Why == dumps.HalfRestored }) {
			found.Advice = advice.Sayf("when that restore is finished, run `%s`", TakeOne)
		}
		if p.Undoes.Point != "" { // the restore may have replaced what it lacks
			found.Advice = advice.Run(TakeOne, "takes a restore point of the restored data")
		}
	}
	return found
}

// ProblemIn is Problem for an estate that may have a second bucket. A point whose records are there only looks broken,
// so nobody is advised to delete it. The inventory may be nil.
func (p Point) ProblemIn(inv *scaleway.Inventory) problem.Problem {
	found := p.Problem()
	if len(inv.OtherStores()) > 0 && p.Damaged == noRecord {
		found.Advice = advice.Sayf("its record may be in the bucket %s, so before you delete either, run `%s` with that "+
			"as store.bucket", strings.Join(inv.OtherStores(), " or "), advice.Bastide("backup", "list", advice.Env))
	}
	return found
}

// Repair says how to get the originals back, if there are any. A copy of an earlier version would have another ETag.
func (p Point) Repair() (none advice.Advice) {
	if len(p.originals) == 0 {
		return none
	}
	var steps []string
	for _, v := range p.originals {
		steps = append(steps, "of "+v.Key+" that are newer than the version "+v.ID)
	}
	return advice.Sayf("the bucket %s still has what bastide wrote: in Scaleway's console or with an S3 client, "+
		"delete the versions %s", p.originals[0].Bucket, strings.Join(steps, ", and those "))
}

// undoesVolumes says that a broken point may still be the only copy of the volumes that a restore replaced.
func (p Point) undoesVolumes() bool {
	return p.Undoes.Point != "" && len(p.Volumes) > 0 && p.lostOnlyDatabases()
}

// Reported are the points in some states that need a person. An undo of volumes needs none after a newer point.
func (l List) Reported(states ...State) List {
	newest, _ := l.Newest()
	return slices.DeleteFunc(l.In(states...), func(p Point) bool {
		return p.undoesVolumes() && newest.Taken.After(p.Taken)
	})
}
