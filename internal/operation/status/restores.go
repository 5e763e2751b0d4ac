package status

import (
	"bastide/internal/addons"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/store/restores"
	"slices"
)

// UnfinishedRestores returns a problem for each restore that needs a command.
func UnfinishedRestores(r restores.Record) (all []problem.Problem) {
	for _, entry := range r.Unfinished() {
		state, do := describeRestore(entry)
		subject := "the restore of " + entry.Name()
		all = append(all, problem.Problem{Cause: problem.RestoreUnfinished, Subject: subject,
			What: subject + " is running or was interrupted" + state, Advice: do})
	}
	return all
}

func describeRestore(e restores.Entry) (state string, do advice.Advice) {
	const unproven = "; the data is in place, but has not been verified yet"
	keep := advice.Sayf("to keep the current data instead, run `%s`", advice.Up())
	goOn := advice.Run(e.Command(), "continues it")

	switch {
	case e.OfCluster() && e.Reached(restores.Replaced):
		return unproven, advice.Run(e.Command(), "finishes the restore of "+e.SourceName())
	case e.OfCluster():
		return "", advice.Run(e.Command(), "continues with "+e.SourceName()).And(keep)
	case e.Kind() != restores.Database:
		return "", goOn
	case e.Step() == restores.Preparing:
		return "; nothing has been replaced yet", goOn.And(keep)
	case e.Halfway():
		return "; applications might be unable to connect to it", goOn
	case e.Step() == restores.Replaced:
		return unproven + "; until it is finished, users may have rights to tables that you had revoked", goOn
	}
	return unproven, goOn
}

// RestoreHoldsCluster says that an unfinished restore has stopped the workers or etcd. Backups wait for it.
func (st *Status) RestoreHoldsCluster() bool {
	return st.Restores.HoldsCluster(st.ControlPlane.Works())
}

// restores leaves the cluster's entry to the diagnosis, if that has named it or has found worse.
func (j *judge) restores(diagnosed problem.Cause) {
	if j.RestoresUnread != nil {
		j.add(newFinding(rankRest, problem.BackupUnread, "the record of restores",
			"a restore may be unfinished: "+j.RestoresUnread.Error()).readAgain())
	}
	for i, p := range UnfinishedRestores(j.Restores) {
		ofCluster := i == 0 && j.Restores.Cluster.Exists()
		if !ofCluster || diagnosed != problem.RestoreUnfinished {
			j.add(ranked(rankControlPlane, p), when(ofCluster && !j.ControlPlane.Works(), j.control))
		}
	}
}

// heldAddOns reports the add-ons that a restore keeps from following the file.
func (j *judge) heldAddOns() {
	for _, hold := range addons.HoldsIn(j.Survey.Live) {
		j.add(newFinding(rankFile, problem.DiffersFromFile, "the hold of "+hold.AddOn, hold.State()).advise(hold.Advice()))
		j.out.Pending = slices.DeleteFunc(slices.Clone(j.out.Pending), func(line string) bool {
			return line == hold.String()
		})
	}
}
