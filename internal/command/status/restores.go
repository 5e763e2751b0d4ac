package status

import (
	"slices"

	"bastide/internal/addons/restored"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/store/restores"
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
	const unverified = "; the data is in place, but has not been verified yet"
	keep := advice.Sayf("to keep the current data instead, run `%s`", advice.Up())
	resume := advice.Run(e.Resume(), "continues it")

	switch {
	case e.OfCluster() && e.Reached(restores.Replaced):
		return unverified, advice.Run(e.Resume(), "finishes the restore of "+e.SourceName())
	case e.OfCluster():
		return "", advice.Run(e.Resume(), "continues with "+e.SourceName()).And(keep)
	case e.Kind() != restores.Database:
		return "", resume
	case e.Step() == restores.Preparing:
		return "; nothing has been replaced yet", resume.And(keep)
	case e.Halfway():
		return "; applications might be unable to connect to it", resume
	case e.Step() == restores.Replaced:
		return unverified + "; until it is finished, users may have rights to tables that you had revoked", resume
	}
	return unverified, resume
}

// StoppedByRestore reports whether an unfinished restore has stopped the workers or etcd. Backups wait for it.
func (st *Status) StoppedByRestore() bool {
	return st.Restores.StopsCluster(st.ControlPlane.Works())
}

// restores reports unfinished restores. It leaves that of the whole cluster to the diagnosis, if the diagnosis has
// named it or has found something worse.
func (j *judge) restores(diagnosed problem.Cause) {
	if j.RestoresUnread != nil {
		j.add(unreadBackup("the record of restores",
			"a restore may be unfinished", j.RestoresUnread).readAgain())
	}

	for i, p := range UnfinishedRestores(j.Restores) {
		ofCluster := i == 0 && j.Restores.Cluster.Exists()
		if ofCluster && diagnosed == problem.RestoreUnfinished {
			continue
		}
		j.add(ranked(rankControlPlane, p), when(ofCluster && !j.ControlPlane.Works(), j.control))
	}
}

// heldAddOns reports the add-ons that a restore keeps from following the file.
func (j *judge) heldAddOns() {
	for _, hold := range restored.HoldsIn(j.Survey.Live) {
		j.add(newFinding(rankFile, problem.DiffersFromFile, "the hold of "+hold.AddOn, hold.State()).advise(hold.Advice()))
		j.out.Pending = slices.DeleteFunc(slices.Clone(j.out.Pending), func(line string) bool {
			return line == hold.String()
		})
	}
}
