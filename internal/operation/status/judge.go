package status

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/ui"
	"bastide/internal/vault"
)

// judge finds the causes first, and folds all else that is wrong under them.
type judge struct {
	*Status
	problems
	out     ui.Status
	actions []plan.Action // those that are not up to date

	// Each of these is nil if there is no such problem.
	access   *problem
	control  *problem // the diagnosis
	stopped  *problem // one of those two, if Kubernetes cannot work or be seen because of it
	absent   *problem // the diagnosis, if there is no cluster at all
	balancer *problem // why the API's load balancer does not work
	api      *problem // why the Kubernetes API does not answer
	anyGone  *problem // of the first node without a server
	anyDown  *problem // of the first node that is down
	anyNode  *problem // of the first node that is down or not ready

	down  map[string]*problem // by node
	ill   map[string]*problem // by node, of those that run
	steps map[string]*problem // by step, of those that are missing or follow from another problem
}

// Judge turns what was read into the output.
func Judge(name string, st *Status) ui.Status {
	j := &judge{Status: st, out: rowsOf(name, st), down: map[string]*problem{}, ill: map[string]*problem{}, steps: map[string]*problem{}}
	if len(j.out.Cloud) == 0 {
		problems{j.gone(name)}.into(&j.out)
		return j.out
	}
	j.actions = slices.DeleteFunc(st.Survey.Plan().Actions, func(a plan.Action) bool { return a.Op == plan.Keep })
	j.out.NotCompared = unseen(st.Survey)
	j.out.Pending = slices.Concat(st.Survey.Live.Pending, st.Pending)
	if st.Survey.Stage != vault.Settled {
		j.out.Pending = append(j.out.Pending, "the certificate authorities are being replaced; to finish that, run `bastide secrets "+shell.Word(cmp.Or(st.Survey.Continues, "rotate-ca"))+" "+st.Env+"`")
	}
	j.credentials()
	now := time.Now()
	j.findAccess()
	d := j.diagnose()
	j.downNodes()
	j.cloudSteps()
	j.runningNodes()
	j.etcd()
	j.clusterSteps()
	j.leftovers()
	for _, p := range st.Deleted {
		j.add(&problem{p, rankRest})
	}
	j.edge()
	j.expiries(now)
	if late := backupOf(st.Backup, st.Env, now, &j.out); late != nil {
		j.add(late)
	}
	j.checks()
	if d.UpRefuses() || j.access != nil {
		j.postpone()
	}
	j.into(&j.out)
	return j.out
}

// gone is the problem of an estate of which nothing exists.
func (j *judge) gone(name string) *problem {
	p := newProblem(rankAccess, causeGone, subjectEstate, name+" has no resources at Scaleway")
	const check = "check name and scaleway.project in the file"
	switch d := diagnosis.Of(j.ControlPlane); {
	case d.Cause == diagnosis.DataLost || d.Cause == diagnosis.Interrupted && !j.ControlPlane.Snapshots.Newest.IsZero():
		p.Text += ", but its bucket has snapshots of etcd"
		p.Command = d.Command
		p.Advice = d.Advice()
	case !j.ControlPlane.Snapshots.Listed:
		p.Text += ", and its bucket could not be read"
		p.run("bastide etcd list "+j.Env, "says why, or lists the snapshots to restore").Advice += "; " + check
	default:
		p.run("bastide up "+j.Env, "creates it").Advice += "; if it should exist, " + check
	}
	return p
}

// findAccess finds what keeps bastide from asking the nodes.
func (j *judge) findAccess() {
	v := j.Survey
	err := cmp.Or(v.WrongCluster, v.NoAccess, v.Shut)
	if err == nil {
		return
	}
	said, ok := errors.AsType[*outcome.Error](err)
	if !ok {
		said = &outcome.Error{What: err.Error()}
	}
	p := newProblem(rankAccess, causeNoAccess, subjectAccess, "could not ask the nodes, etcd and Kubernetes: "+
		strings.TrimSuffix(strings.TrimPrefix(said.What+": "+said.Why, "cannot reach the nodes: "), ": "))
	if v.WrongCluster != nil {
		p = newProblem(rankAccess, causeWrongCluster, subjectAccess, said.What+": "+said.Why)
	}
	p.advise(said.Do.Text)
	if strings.HasPrefix(said.Do.Text, "run bastide up ") {
		p.Command = "bastide up " + j.Env
	}
	j.access = j.add(p)
	j.stopped = j.access
}

// diagnose takes the control plane's problem from the diagnosis. Without access, a silent node means nothing.
func (j *judge) diagnose() diagnosis.Diagnosis {
	s := j.ControlPlane
	if len(s.Nodes) == 0 || j.access != nil && s.Has(diagnosis.Silent) {
		return diagnosis.Diagnosis{}
	}
	d := diagnosis.Of(s)
	if d.Cause == diagnosis.Healthy {
		return d
	}
	j.control = j.add(newProblem(rankControlPlane, string(d.Cause), subjectControlPlane, d.What).of(d.Nodes...))
	j.control.Command = d.Command
	j.control.Advice = oneLine(d.Advice())
	if d.Cause == diagnosis.MemberBroken && s.Full.Why != "" { // Kubernetes takes no writes, which is worse than that member
		j.add(newProblem(rankControlPlane, string(diagnosis.Full), subjectControlPlane, s.Full.Why).advise("solve the first problem, then run status again"))
	}
	j.absent = when(d.Cause == diagnosis.NoCluster || d.Cause == diagnosis.DataLost, j.control)
	if !s.Has(diagnosis.Voting) || d.Cause == diagnosis.Divided {
		j.out.Alert = j.control.String()
	}
	if !s.Works() || d.Cause == diagnosis.Divided || d.Cause == diagnosis.Full {
		j.stopped = cmp.Or(j.stopped, j.control)
	}
	return d
}

// postpone takes away advice that changes the estate, if the first problem would make that command refuse.
func (j *judge) postpone() {
	for _, p := range j.problems {
		if p.rank > rankControlPlane && (strings.HasPrefix(p.Command, "bastide up ") || strings.HasPrefix(p.Command, "bastide plan ")) {
			p.Command, p.Advice = "", "solve the first problem, then run status again"
		}
	}
}

// etcd adds what the members say. If the diagnosis found nothing, they changed between two readings.
func (j *judge) etcd() {
	h := j.Etcd
	if h == nil {
		return
	}
	add := func(subject, text string) {
		j.add(j.again(newProblem(rankControlPlane, causeUnsteady, subject, text)), j.control, j.access, j.down[subject])
	}
	if h.Bootstrapped() && len(h.Members) == 0 {
		add(subjectControlPlane, "could not list etcd's members")
	}
	for _, n := range h.Nodes {
		if !memberWorks(n) {
			add(n.Node, "etcd on "+n.Node+": "+n.State())
		}
		for _, alarm := range n.Alarms {
			add(n.Node, "etcd alarm: "+alarm+" on "+n.Node)
		}
	}
	if voters := len(h.Voters()); h.Bootstrapped() && len(h.Members) > 0 && voters < len(h.Nodes) {
		add(subjectControlPlane, fmt.Sprintf("etcd has %d of %d voters", voters, len(h.Nodes)))
	}
	if h.Split != "" && h.Divided == "" {
		add(subjectControlPlane, "etcd's members are changing: "+h.Split)
	}
}

func (j *judge) again(p *problem) *problem {
	return p.run("bastide status "+j.Env, "reads it again")
}

// expiries adds the credentials that have expired, or soon will.
func (j *judge) expiries(now time.Time) {
	for _, e := range j.Expiries {
		j.out.Expiries = append(j.out.Expiries, ui.Expiry{What: e.What, At: e.At.UTC(), OK: !e.Soon(now)})
		switch {
		case now.After(e.At):
			j.add(newProblem(rankRest, causeExpired, e.What, e.What+" expired on "+e.At.Format(time.DateOnly)).advise(e.Renew))
		case e.Soon(now):
			j.out.Pending = append(j.out.Pending, fmt.Sprintf("%s expires on %s; %s", e.What, e.At.Format(time.DateOnly), e.Renew))
		}
	}
}

// checks adds the failed checks of up. It leaves out what is already reported, unless nothing else is wrong.
func (j *judge) checks() {
	failed := talos.Failed(j.Checks)
	if len(j.problems) > 0 {
		failed = slices.DeleteFunc(failed, func(c talos.Check) bool { return !c.Own() })
	}
	for _, c := range failed {
		p := newProblem(rankRest, causeCheck, c.Node+": "+c.Name, fmt.Sprintf("%s: %s: have %s, want %s", c.Node, c.Name, c.Have, c.Want)).advise(c.Fix.Text)
		switch port, served := strings.CutPrefix(c.Name, "load balancer to port "); {
		case served:
			p.Text = fmt.Sprintf("the load balancer cannot reach %s on port %s: %s", c.Node, port, c.Have)
			j.add(p, j.down[c.Node], j.ill[c.Node], when(j.diagnosed(c.Node), j.control), j.stopped, j.balancer)
		case c.Name == "load balancer":
			j.add(p, j.balancer)
		default:
			j.add(p, j.down[c.Node], when(strings.HasPrefix(c.Have, "could not be read"), cmp.Or(j.ill[c.Node], j.stopped)))
		}
	}
}

// diagnosed says whether the diagnosis is about a node.
func (j *judge) diagnosed(node string) bool {
	return j.control != nil && slices.ContainsFunc(j.ControlPlane.Nodes, func(n diagnosis.Node) bool {
		return n.Name == node && n.Condition != diagnosis.Voting
	})
}
