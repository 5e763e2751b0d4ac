// Package doctor finds leftovers and risky settings, each with its fix.
//
// A check returns findings, which are problem.Problem values. It has one cause in the catalogue, and the name of that
// cause is also the name of the check. There are two kinds of check. Those of the cluster ask Kubernetes or Talos, and
// are in the table clusterChecks in checks.go. Those of the cloud look at listings of the Scaleway project, and are in
// the package scaleway. A few checks find causes that status has too, and have their name in the field group instead.
// The checks in node_loss.go only warn, and do not count for the exit code.
//
// # Add a check
//
// First define its cause in internal/outcome/problem/causes_doctor.go. Copy an entry there, keep Topic: OfDoctor, and
// give it a new name, a severity, a meaning and what to do. A released name never changes. Then follow one of the next
// two sections, and the last one.
//
// # Add a check of the cluster
//
// Write a method of examination in checks.go. In a finding, What names the object, Why says what is wrong with it, and
// Advice is the fix. The file is e.survey.Estate.
//
//	func (e *examination) toyPods(ctx context.Context) ([]problem.Problem, error) {
//		api, err := e.survey.Cluster.Reach.Kubernetes()
//		if err != nil {
//			return nil, err
//		}
//		defer api.Close()
//		pods, err := api.List[core.Pod](ctx, kube.In("toy")) // core is k8s.io/api/core/v1
//		var found []problem.Problem
//		for _, pod := range pods {
//			remove := advice.Kubectl("--namespace", "toy", "delete", "pod", pod.Name)
//			found = append(found, problem.Problem{
//				Cause: problem.ToyPods, Subject: pod.Name, What: "pod " + pod.Name,
//				Why: "it is a toy", Advice: advice.Sayf("if you do not need it: %s", remove),
//			})
//		}
//		return found, err
//	}
//
// Add its row to clusterChecks. If the method returns an error, doctor shows the check as not known, and ends with
// exit code 4.
//
//	{cause: problem.ToyPods, find: (*examination).toyPods},
//
// To test it, cause the problem in test/e2e/testdata/scenes/cluster/doctor.txtar, and expect the finding there. Then
// run make quick SCENE=doctor.
//
// # Add a check of the cloud
//
// Write a function in internal/scaleway: in doctor_traps.go for a risky setting, in doctor_unused.go for a resource
// that nothing uses, or in doctor_ownership.go for one whose owner is unclear. It makes no call, because the fields of
// Premises have the listings of the whole project.
//
//	func toyVolumes(p *Premises, _ *blueprint.Graph) (found []problem.Problem) {
//		for _, v := range p.volumes {
//			if v.Name == "toy" {
//				what := called("volume", v.Name, v.ID, string(v.Zone))
//				remove := p.cloud.removal(blueprint.KindVolume, v.ID, string(v.Zone))
//				found = append(found, finding(what, "it is a toy", ifNotNeeded(remove)))
//			}
//		}
//		return found
//	}
//
// Add its row to the table at the top of that file. Name every listing that the function reads. Otherwise doctor says
// that all is well even if it could not read one.
//
//	{problem.ToyVolumes, []reading{readVolumes}, toyVolumes},
//
// To test it, add what causes the problem to ailments in internal/scaleway/doctor_test.go. If other checks find it too,
// add them to consequences. If the check reads a listing that TestDoctorSaysWhatItDidNotRead breaks, add its name
// there. Then run make quick.
//
// # Record a new check
//
// For both kinds, end with these commands. The last one takes some minutes, and corrects the number of checks in the
// samples of docs/troubleshoot.md.
//
//	make generate   # writes docs/problems.md, and records the name
//	make samples RUN='TestScenes/change-tasks|TestLongScenes/first-year'
package doctor

import (
	"context"
	"fmt"
	"slices"

	"bastide/internal/backup/points"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// Names lists the names of all checks, in the order in which doctor prints them.
func Names() []string {
	names := append([]string{controlPlaneName}, scaleway.CheckNames()...)
	for _, c := range clusterChecks {
		names = append(names, c.name())
	}
	return append(names, pointsName, problem.BundleCopies.String(),
		problem.SingleNodeHosts.String(), problem.NoSpareRoom.String())
}

// Run returns the findings, and the exit code that they deserve.
func Run(ctx context.Context, s *session.Session) (d ui.Diagnosis, code outcome.Code, err error) {
	r, err := runChecks(ctx, s)
	if err != nil {
		return d, code, err
	}
	d, code = conclude(r.checks)
	d.Estate = s.Estate.Name
	d.NotCompared = r.leftOut
	d.Warnings = r.warnings
	d.Quotas = r.quotas
	return d, code, nil
}

// conclude sums up the checks. One that could not run is never a pass.
func conclude(checks []scaleway.Check) (d ui.Diagnosis, code outcome.Code) {
	var found, unread int
	for _, c := range checks {
		if c.Unread != "" {
			unread++
		} else {
			found += len(c.Findings)
		}
		d.Checks = append(d.Checks, examined(c))
	}
	problems := words.Count(found, "problem")
	switch {
	case unread > 0:
		code = outcome.Unknown
		d.Sentence = fmt.Sprintf("could not run %d of %d checks; the others found %s", unread, len(checks), problems)
	case found > 0:
		code = outcome.Failed
		d.Sentence = fmt.Sprintf("%s found, %d checks", problems, len(checks))
	default:
		d.Sentence = fmt.Sprintf("no problems found, %d checks", len(checks))
	}
	return d, code
}

// examined gives a check its state.
func examined(c scaleway.Check) ui.Examined {
	e := ui.Examined{Name: c.Name, State: "well", Findings: c.Findings, Unread: c.Unread}
	switch {
	case c.Unread != "":
		e.State = "unread"
	case len(c.Findings) > 0:
		e.State = "found"
	}
	return e
}

// report is all that doctor has learnt. Only its checks count for the exit code.
type report struct {
	checks   []scaleway.Check
	leftOut  []string // what a reader without access to Talos cannot check
	warnings []ui.Examined
	quotas   []ui.RecoveryQuota
}

// runChecks checks the Scaleway project, and the copies of the secrets bundle if the file asks for any. If it can reach
// the cluster, it checks that too.
func runChecks(ctx context.Context, s *session.Session) (r report, _ error) {
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return r, err
	}
	p, err := cloud.Examine(ctx)
	if err != nil {
		return r, err
	}
	cloud.LearnTypes(ctx, p.Inventory)
	v, err := survey(s, p.Inventory)
	if err != nil {
		return r, err
	}
	if err := s.RefuseNewBucket(ctx, v, session.AskPlanToMove); err != nil {
		return r, err
	}
	var cluster clusterReport
	if v.Inventory != nil {
		v.Live = v.Inventory.Live(v.Graph)
		cluster = checkCluster(ctx, s, v)
		p.Used, r.warnings = cluster.used, cluster.warnings
	}
	var taken points.List
	var unlisted error
	if s.Estate.TakesPoints() || (p.Inventory != nil && len(p.Inventory.PointSnapshots()) > 0) {
		taken, unlisted = points.Read(ctx, s)
		cluster.last = append(cluster.last, checkPoints(taken, unlisted, p.Inventory))
		p.UserCautions = taken.Needs(ctx, s, v.Live.Strays).Cautions()
	}
	r.checks = slices.Concat(cluster.first, p.Checks(v.Graph), cluster.last)
	if p.Inventory != nil && p.Inventory.HasServers() {
		r.quotas = recoveryQuotas(ctx, cloud, v, taken, unlisted)
	}
	if s.Estate.KeepsCopies() && !isGone(ctx, s, p.Inventory) {
		r.checks = append(r.checks, secrets.CheckCopies(ctx, s))
	}
	if v.WithoutTalos() {
		r.leftOut = []string{plan.UnseenEtcd + " (the check " + fullEtcdName + ", and a part of " + controlPlaneName + ")"}
	}
	return r, nil
}

// survey is of the file alone if the estate's resources could not be read.
func survey(s *session.Session, inv *scaleway.Inventory) (*session.Survey, error) {
	if inv != nil {
		return s.Around(inv, session.Request{})
	}
	g, err := session.Draft(s.Estate)
	return &session.Survey{Graph: g}, err
}
