package status

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/ui"
	"bastide/internal/vault"
)

// judge turns a reading into a list of problems. It looks for root causes first, such as a lost quorum, and lists
// whatever they explain as their consequences. So a person sees one problem, and not thirty.
type judge struct {
	*Status
	findings
	out     ui.Status
	actions []plan.Action // those that are not up to date

	// Each of these is nil if there is no such problem.
	access   *finding
	control  *finding // the diagnosis
	stopped  *finding // one of those two, if Kubernetes cannot work or be seen because of it
	absent   *finding // the diagnosis, if there is no cluster at all
	balancer *finding // why the API's load balancer does not work
	api      *finding // why the Kubernetes API does not answer
	anyGone  *finding // the finding about the first node without a server
	anyDown  *finding // the finding about the first node that is down
	anyNode  *finding // the finding about the first node that is down or not ready
	noWorker *finding // why no worker takes pods

	down    map[string]*finding // by node
	unready map[string]*finding // by node, of those that run and are not ready
	steps   map[string]*finding // by step, of those that are missing or follow from another problem
}

// Judge turns what was read into the output.
func Judge(name string, st *Status) ui.Status {
	j := &judge{Status: st, out: rowsOf(name, st), down: map[string]*finding{}, unready: map[string]*finding{},
		steps: map[string]*finding{}}
	if len(j.out.Cloud) == 0 {
		findings{j.gone(name)}.writeTo(&j.out)
		return j.out
	}

	j.actions = slices.DeleteFunc(st.Survey.Plan().Actions, func(a plan.Action) bool { return a.Op == plan.Keep })

	j.unreadProducts()
	j.out.DeletedVolumes = st.Waiting
	j.out.NotCompared = unseen(st.Survey)

	j.out.Pending = slices.Concat(st.Survey.Live.Pending, st.Pending)
	if len(j.actions) > 0 {
		j.out.Pending = append(j.out.Pending, st.Survey.Team.Notes(true)...)
	}

	if st.Survey.Stage != vault.Settled {
		j.out.Pending = append(j.out.Pending,
			fmt.Sprintf("the certificate authorities are being replaced; to finish that, run `%s`", j.finishRotation()))
	}

	j.admitted()
	j.credentials()
	j.podFile()

	now := time.Now()
	j.findAccess()
	d := j.diagnose()
	j.restores(d.Cause)
	j.downNodes()
	j.lostData()
	j.lostLocalVolumes()
	j.cloudSteps()
	j.runningNodes()
	j.outOfService()
	j.workers()
	j.dns()
	j.etcd()
	j.clusterSteps()
	j.leftovers()
	j.safeguards()
	for _, p := range st.Deleted {
		j.add(ranked(rankRest, p))
	}

	j.fencedDatabases()
	j.stuckVolumes()
	j.unplacedWorkloads()
	j.kata()
	j.edge()
	j.expiries(now)
	j.rejectedKeys()
	if late := backupOf(st.Backup, now, &j.out); late != nil {
		j.add(late)
	}

	j.points(now)
	j.backupChecks(now)

	j.checks()
	j.leavers()
	j.pod(now)
	j.applications() // after the checks, which it does not explain
	j.doubtSites()
	j.claims()
	j.controllers()
	j.gaps()

	if diagnosis.UpRefuses(d.Cause) || j.access != nil {
		j.postpone()
	}

	j.writeTo(&j.out)
	return j.out
}

// finishRotation returns the command that continues an unfinished rotation of secrets.
func (j *judge) finishRotation() advice.Command {
	return advice.Bastide("secrets", cmp.Or(j.Survey.Continues, "rotate-ca"), advice.Env)
}

// gone returns the problem of an estate that has no resources at all.
func (j *judge) gone(name string) *finding {
	f := newFinding(rankAccess, problem.EstateGone, subjectEstate, name+" has no resources at Scaleway")
	const check = "check name and scaleway.project in the file"

	d := diagnosis.Of(j.ControlPlane)
	canResume := d.Cause == problem.RestoreUnfinished && !j.ControlPlane.Snapshots.Newest.IsZero()
	switch {
	case d.Cause == problem.DataLost || canResume:
		f.What += ", but its bucket has etcd snapshots"
		return f.advise(d.Advice)
	case !j.ControlPlane.Snapshots.Listed:
		f.What += ", and its bucket could not be read"
		list := advice.Run(advice.Bastide("etcd", "list", advice.Env), "says why, or lists the snapshots to restore")
		return f.advise(list.And(advice.Say(check)))
	}
	return f.advise(advice.Run(advice.Up(), "creates it").And(advice.Say("if it should exist, " + check)))
}

// findAccess finds what keeps bastide from asking the nodes.
func (j *judge) findAccess() {
	v := j.Survey
	err := cmp.Or(v.WrongCluster, v.NoAccess, v.Shut)
	if err == nil {
		return
	}

	failure, ok := errors.AsType[*outcome.Error](err)
	if !ok {
		failure = &outcome.Error{What: err.Error()}
	}

	p := problem.Problem{Cause: problem.NoAccess, Subject: subjectAccess, Advice: failure.Do,
		What: "could not query the nodes, etcd and Kubernetes", Why: failure.Summary()}
	switch {
	case v.WrongCluster != nil:
		p.Cause = problem.WrongCluster
		p.What, p.Why = failure.What, failure.Why
	case failure.What == session.CannotReach: // the problem says so already
		p.Why = failure.Why
	}

	j.access = j.add(ranked(rankAccess, p))
	j.stopped = j.access
}

// diagnose takes the control plane's problem from the diagnosis. Without access, a silent node means nothing.
func (j *judge) diagnose() problem.Problem {
	s := j.ControlPlane
	if len(s.Nodes) == 0 || (j.access != nil && s.Has(diagnosis.Silent)) {
		return problem.Problem{}
	}

	d := diagnosis.Of(s)
	if d.Cause == problem.None {
		return d
	}

	j.control = j.add(ranked(rankControlPlane, d))
	if d.Cause == problem.ReadingFailed {
		j.out.Gaps.DoubtSubjects(diagnosis.Subject)
		j.out.Gaps.DoubtCauses(problem.CheckFailed)
		return d
	}

	if d.Cause == problem.MemberBroken && s.Full.What != "" {
		// Kubernetes takes no writes, which is worse than that member
		j.add(newFinding(rankControlPlane, problem.EtcdFull, diagnosis.Subject, s.Full.What).advise(solveFirst))
	}

	j.absent = when(d.Cause == problem.NoClusterYet || d.Cause == problem.DataLost, j.control)
	if !s.Has(diagnosis.Voting) || d.Cause == problem.EtcdDivided {
		j.out.Alert = j.control.String()
	}
	if !s.Works() || d.Cause == problem.EtcdDivided || d.Cause == problem.EtcdFull {
		j.stopped = cmp.Or(j.stopped, j.control)
	}
	return d
}

// postpone replaces any advice to run up or plan, because the first problem would make those commands refuse.
func (j *judge) postpone() {
	for _, f := range j.findings {
		command := f.Advice.Command
		wouldRefuse := command.Is("bastide", "up") || command.Is("bastide", "plan")
		if f.rank > rankControlPlane && wouldRefuse {
			f.Advice = solveFirst
		}
	}
}

// etcd adds the problems that the etcd members report. If the diagnosis found none, etcd changed between two readings.
func (j *judge) etcd() {
	h := j.Etcd
	if h == nil {
		return
	}

	add := func(subject, text string) {
		j.add(newFinding(rankControlPlane, problem.ReadingsDiffer, subject, text).readAgain(), j.control, j.access,
			j.down[subject])
	}

	if h.Bootstrapped() && len(h.Members) == 0 {
		add(diagnosis.Subject, "could not list etcd's members")
	}

	for _, n := range h.Nodes {
		if !memberWorks(n) {
			add(n.Node, "etcd on "+n.Node+": "+n.State())
		}
		for _, alarm := range n.Alarms {
			add(n.Node, "etcd alarm: "+alarm+" on "+n.Node)
		}
	}

	voters := len(h.Voters())
	if h.Bootstrapped() && len(h.Members) > 0 && voters < len(h.Nodes) {
		add(diagnosis.Subject, fmt.Sprintf("etcd has %d of %d voters", voters, len(h.Nodes)))
	}
	if h.Split != "" && h.Divided == "" {
		add(diagnosis.Subject, "etcd's members are changing: "+h.Split)
	}
}

// expiries adds the credentials that have expired, or soon will.
func (j *judge) expiries(now time.Time) {
	for _, e := range j.Expiries {
		j.out.Expiries = append(j.out.Expiries, ui.Expiry{What: e.What, At: e.At.UTC(), OK: !e.Soon(now)})
		switch {
		case now.After(e.At):
			j.add(newFinding(rankRest, problem.Expired, e.What,
				e.What+" expired on "+e.At.Format(time.DateOnly)).advise(e.Renew))
		case e.Soon(now):
			j.out.Pending = append(j.out.Pending,
				fmt.Sprintf("%s expires on %s; %s", e.What, e.At.Format(time.DateOnly), e.Renew))
		}
	}
}

// checks adds the failed checks of up. It leaves out what is already reported, unless nothing else is wrong.
func (j *judge) checks() {
	failed := talos.Failed(j.Checks)
	clusterHasProblem := slices.ContainsFunc(j.findings, func(f *finding) bool { return !OfApplication(f.Problem) })
	if clusterHasProblem {
		failed = slices.DeleteFunc(failed, func(c talos.Check) bool { return !c.Own() })
	}

	for _, c := range failed {
		f := newFinding(rankRest, problem.CheckFailed, subjectOfCheck(c),
			fmt.Sprintf("%s: %s: have %s, want %s", c.Node, c.Name, c.Have, c.Want)).advise(c.Fix)
		if c.Unread { // the gaps keep an earlier failure of that check open
			f = ranked(rankUnchecked, problem.Gap{Name: subjectOfCheck(c), Err: errors.New(c.Have)}.Problem())
		}

		switch c.About {
		case talos.BalancerPort:
			f.What = fmt.Sprintf("the load balancer cannot reach %s on port %d: %s", c.Node, c.Port, c.Have)
			if c.Name == operation.PublicAPICheck {
				f.What = fmt.Sprintf("the public endpoint cannot reach %s: %s", c.Node, c.Have)
			}
			j.add(f, j.down[c.Node], j.unready[c.Node], when(j.diagnosed(c.Node), j.control), j.stopped, j.balancer)
		case talos.Balancer:
			j.add(f, j.balancer)
		default:
			j.add(f, j.down[c.Node], when(c.Unread, cmp.Or(j.unready[c.Node], j.stopped)))
		}
	}
}

// diagnosed reports whether the diagnosis of the control plane is about a node.
func (j *judge) diagnosed(node string) bool {
	if j.control == nil || j.ControlPlane.Unread != "" {
		return false
	}
	return slices.ContainsFunc(j.ControlPlane.Nodes, func(n diagnosis.Node) bool {
		return n.Name == node && n.Condition != diagnosis.Voting
	})
}
