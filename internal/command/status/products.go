package status

import (
	"cmp"
	"slices"

	"bastide/internal/incluster"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
	"bastide/internal/talos/diagnosis"
)

// incomplete reports whether a survey lacks a product from which the steps of other products are derived.
func incomplete(v *session.Survey) bool { return balancersUnread(v) || disksUnread(v) != nil }

func balancersUnread(v *session.Survey) bool {
	return v.Inventory.LeftOut[scaleway.LoadBalancers] != nil && scaleway.LoadBalancers.UsedBy(v.Estate)
}

func disksUnread(v *session.Survey) error { return v.Inventory.LeftOut[scaleway.BlockStorage] }

// needsDisks returns the error of reading Block Storage if a control plane node has no server, because the advice then
// depends on that node's disk.
func needsDisks(v *session.Survey) error {
	if !v.Inventory.HasServers() || v.Etcd.Has(diagnosis.Gone) {
		return disksUnread(v)
	}
	return nil
}

// noteUnreadProducts makes a problem of each failed product that the file uses, and a note of the others.
func (st *Status) noteUnreadProducts(s *session.Session) {
	unread := st.Survey.Inventory.LeftOut
	for _, p := range unread.Failed() {
		why, do := outcome.Explain(unread[p])
		hasKeys := p == scaleway.SecretManager && len(s.Estate.KeySecrets()) > 0 && s.Pod() == nil
		if !p.UsedBy(s.Estate) && !hasKeys {
			st.UnusedProducts = append(st.UnusedProducts,
				"could not check "+p.Title()+", where the file has no resources: "+oneLine(why))
			continue
		}

		st.ProductErr = cmp.Or(st.ProductErr, unread[p])
		switch denied := api.Forbidden(unread[p]); {
		case denied && s.Pod() != nil:
			do = incluster.GrantRights.Advice()
		case !denied:
			do = advice.Sayf("look at Scaleway's status page, and run `%s` later", advice.Bastide("status", advice.Env))
		}
		st.products = append(st.products, problem.Problem{Cause: problem.ProductUnread, Subject: p.Title(),
			What: p.Title() + " could not be read", Why: why, Advice: do})
	}

	st.Pending = append(st.Pending, st.UnusedProducts...)

	if len(unread) > 0 {
		st.Gaps.DoubtCauses(problem.Leftover, problem.ResourceBroken)
	}
	if st.Incomplete {
		st.Survey.Live.Strays = nil // what they belong to may be unknown
		st.Gaps.DoubtCauses(problem.CheckFailed, problem.VolumeStuck, problem.CopyLate)
	}
	if s.Pod() == nil {
		st.failReported(unread[scaleway.SecretManager], problem.APIKeyRejected, problem.Expired, problem.ExpiresSoon)
	}
	if st.Survey.Inventory.KeysUnreadable { // the survey assumes that they exist
		for _, step := range st.Survey.Graph.Steps {
			if step.Kind == blueprint.KindSSHKey {
				st.Gaps.DoubtSubjects(step.ID)
			}
		}
	}
	if s.Estate.DumpsDatabases() {
		st.failReported(unread[scaleway.Databases], problem.PointBroken, problem.PointLate, problem.BackupCheckLate,
			problem.CopyLate)
	}
}

// unreadProducts reports the products that could not be read, instead of their steps. Earlier problems of those steps
// remain open.
func (j *judge) unreadProducts() {
	for _, p := range j.products {
		j.add(ranked(rankRest, p))
	}

	j.actions = slices.DeleteFunc(j.actions, func(a plan.Action) bool {
		differs := a.Op != plan.Wait && a.Op != plan.Unknown
		derived := j.Incomplete && differs && a.Step.Kind != blueprint.KindPrivateNIC
		unread := a.Op == plan.Unknown && j.Survey.LeftOut(a.Step) != nil

		leftOut := derived || unread
		if leftOut {
			j.out.Gaps.DoubtSubjects(a.Step.ID)
		}
		return leftOut
	})
}
