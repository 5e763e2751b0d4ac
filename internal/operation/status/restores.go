package status

import (
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/store"
)

// UnfinishedRestores has a problem for each entry of the record of restores.
func UnfinishedRestores(r store.Restores) (all []problem.Problem) {
	add := func(subject, state string, do advice.Advice) {
		all = append(all, problem.Problem{Cause: problem.RestoreUnfinished, Subject: "the restore of " + subject,
			What: "the restore of " + subject + " runs or was interrupted" + state, Advice: do})
	}
	keep := advice.Sayf("to keep the present data instead, run `%s`", advice.Up())
	const unproven = "; the data is in place, and not proven yet"
	restore := advice.Bastide("restore", advice.Env)
	switch {
	case r.Stage == store.Replaced:
		add("the cluster", unproven, advice.Run(restore, "finishes the restore of "+r.String()))
	case r.Intent != store.Intent{}:
		add("the cluster", "", advice.Run(restore, "goes on with "+r.String()).And(keep))
	}
	for _, p := range r.Parts {
		goOn := advice.Run(p.Command(), "continues it")
		switch {
		case r.OfPoint() && p.Run == r.Point.Run && (p.Opened || r.Stage != store.Replaced): // the cluster's covers it
		case p.Namespace != "":
			add(p.Name(), "", goOn)
		case p.Stage == store.Preparing:
			add(p.Name(), "; nothing is replaced yet", goOn.And(keep))
		case p.Stage == store.Replacing:
			add(p.Name(), "; applications may be shut out of it", goOn)
		case !p.Opened:
			add(p.Name(), unproven+"; until it is finished, users may have rights to tables that you had revoked", goOn)
		default:
			add(p.Name(), unproven, goOn)
		}
	}
	return all
}

// RestoreHoldsCluster says that an unfinished restore has stopped the workers or etcd. Backups wait for it.
func (st *Status) RestoreHoldsCluster() bool {
	return st.Restores.StopsWorkers() || st.Restores.ChoosesData() && !st.ControlPlane.Works()
}

// restores leaves the cluster's entry to the diagnosis, if that has named it or has found worse.
func (j *judge) restores(diagnosed problem.Cause) {
	if j.RestoresUnread != nil {
		j.add(newFinding(rankRest, problem.BackupUnread, "the record of restores",
			"a restore may be unfinished: "+j.RestoresUnread.Error()).readAgain())
	}
	for i, p := range UnfinishedRestores(j.Restores) {
		ofCluster := i == 0 && j.Restores.Intent != store.Intent{}
		if !ofCluster || diagnosed != problem.RestoreUnfinished {
			j.add(ranked(rankControlPlane, p), when(ofCluster && !j.ControlPlane.Works(), j.control))
		}
	}
}
