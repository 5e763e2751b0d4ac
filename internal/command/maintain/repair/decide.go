package repair

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// Step is what happens to a node next.
type Step int

// The steps. A replacement is Remove and then Create.
const (
	Nothing Step = iota
	Reboot
	Remove
	Create
	NoteMissing
	Release // power it off, and free its volumes
	Readmit // remove the taint of a release
)

// Decision has at most one step.
type Decision struct {
	Step     Step
	Node     Node
	Problems []problem.Problem // why a repair that is due does not happen
	Notes    []string          // about those that are not due yet
}

const (
	// betweenReplacements is the least time between two of one node. A second death has a cause that a new server does not
	// cure.
	betweenReplacements = 7 * 24 * time.Hour
	// forReplacement is how long later rounds continue one. After that, a person has probably taken over.
	forReplacement = 24 * time.Hour
	// forBoot is how long a server that just changed is left alone at most: a person may have started it.
	forBoot = 10 * time.Minute
)

// Decide chooses the next step of a repair, or says why there is none. It is a pure function.
func Decide(w World) Decision {
	d := &decider{World: w}
	for _, n := range w.Nodes {
		n = n.withRecordedOutage()
		if n.wasReleased() {
			d.Problems = append(d.Problems, releasedProblem(n.Name))
		}

		switch {
		case w.unfinished(n):
			d.resume(n)
		case n.works():
			if n.Released && !n.Frozen && w.releases() && d.Step == Nothing {
				d.Step, d.Node = Readmit, n
			}
		case n.ControlPlane:
			d.note(n, "is not repaired: maintain only reports control plane nodes")
		case w.lostToKubernetes(n):
			d.refuse(n, problem.RepairNoNode, "is not repaired: its Talos does not answer, and Kubernetes has no report of it, "+
				"so nothing says since when it is dead; its Node may have been deleted",
				advice.Sayf("run `%s`; if that does not help, run `%s`", n.Restart, replaceCommand(n.Name)))
			if n.UID == "" && w.OtherFault == "" {
				d.Step, d.Node = NoteMissing, n
			}
		case n.Kubelet == Absent || n.Kubelet == Ready:
			// It is still being created, or Kubernetes has not noticed. status says which.
		case n.offByRelease():
			d.afterRelease(n)
		case w.releases() && n.releasing() && (n.Power == Off || n.Power == Changing) && n.Kubelet == Silent:
			d.finishRelease(n)
		case w.Now.Sub(n.down()) < w.rebootAfter(n):
			d.note(n, fmt.Sprintf("is not Ready for %s; a dead worker is rebooted after %s", span(w.Now.Sub(n.down())),
				span(w.rebootAfter(n))))
		case d.mayRepair(n) && d.dead(n):
			d.repair(n)
		}
	}
	return d.Decision
}

type decider struct {
	World
	Decision
}

// down is since when a node is not Ready. A Lease that is newer shows that a silent kubelet lived longer.
func (n Node) down() time.Time {
	if n.Kubelet == Silent && n.Heard.After(n.Since) {
		return n.Heard
	}
	return n.Since
}

// lostToKubernetes says that a server has run for long enough to have joined, and that nothing is heard of it.
func (w World) lostToKubernetes(n Node) bool {
	return n.Kubelet == Absent && n.Power == Running && !n.Answers && w.Now.Sub(n.Changed) >= w.rebootAfter(n)
}

// unfinished says that a replacement was interrupted, and that nothing has happened to the node since.
func (w World) unfinished(n Node) bool {
	a := n.Record.Replacement
	switch {
	case a.At.IsZero() || a.Done || w.Now.Sub(a.At) > forReplacement || n.ControlPlane || n.Metal:
		return false
	case n.old() && (n.Kubelet != Silent || !n.Since.Equal(a.Outage) || n.Heard.After(a.At)): // it came back
		return false
	case n.remains(): // the cloud controller may have deleted its Node
		return !n.Answers && (n.old() || n.UID == "")
	case n.UID != "" && !n.old(): // the new one has joined
		return n.works() && n.Differs == "" && n.Handled == "" && !n.Frozen
	}
	return n.Server != a.Server // otherwise a person has completed the old one again
}

// resume decides how an interrupted replacement goes on.
func (d *decider) resume(n Node) {
	switch {
	case n.works() &&
		(d.OtherFault != "" || slices.ContainsFunc(d.Nodes, func(other Node) bool { return !other.works() })):
		// The rest can wait, and a node that works is no problem.
	case !d.mayRepair(n):
	case n.remains():
		if d.replaceable(n) {
			d.Step, d.Node = Remove, n
		}
	case n.Differs != "":
		d.refuse(n, problem.RepairFileDiffers, "is not created again: it would get what is not applied yet: "+n.Differs,
			advice.Sayf("run `%s`, and apply that with `%s`", advice.Bastide("plan", advice.Env), advice.Up()))
	default:
		d.Step, d.Node = Create, n
	}
}

// mayRepair reports whether the fault is the node's own, and no person is working on it. If not, it adds a problem.
func (d *decider) mayRepair(n Node) bool {
	var sick []string
	for _, other := range d.Nodes {
		if other.Name != n.Name && !other.works() && !other.givenUp() {
			sick = append(sick, other.Name)
		}
	}
	switch {
	case n.Frozen:
		return d.refuse(n, problem.RepairLeftAlone, "is not repaired: it is frozen",
			advice.Sayf("remove it from frozen in the file, or run `%s`", byHand(n)))
	case n.givenUp() && !n.Released: // status reports it
		d.note(n, "is not repaired: it is off and out of service")
		return false
	case n.Handled != "":
		return d.refuse(n, problem.RepairLeftAlone, "is not repaired: "+n.Handled,
			advice.Sayf("end that, or run `%s`", byHand(n)))
	case d.OtherFault != "":
		return d.refuse(n, problem.RepairCannotSee,
			"is not repaired, because the cause may be elsewhere: "+d.OtherFault, solveFirst)
	case len(sick) > 0:
		return d.refuse(n, problem.RepairSeveralSick,
			"is not repaired: other nodes are sick too, so they may have one cause: "+strings.Join(sick, ", "), solveFirst)
	case !slices.ContainsFunc(d.Nodes, func(other Node) bool {
		return other.Name != n.Name && other.Zone == n.Zone && !other.givenUp()
	}):
		return d.refuse(n, problem.RepairCannotSee,
			"is not repaired: it is the only node in "+n.Zone+", so the zone may be what failed",
			advice.Sayf("if the zone works, run `%s`", byHand(n)))
	}
	return true
}

// dead reports whether Scaleway, Talos and Kubernetes agree that the node is dead. If not, it adds a problem or a note.
func (d *decider) dead(n Node) bool {
	// A group of the control plane can shut out a worker too.
	filtered := slices.IndexFunc(d.Nodes, func(other Node) bool {
		return (other.Name == n.Name || other.ControlPlane) && other.Group.Describe(other.Name) != ""
	})
	switch {
	case n.Power == Gone:
		return d.refuse(n, problem.RepairLeftAlone, "is not repaired: its server was deleted, perhaps on purpose",
			advice.Run(advice.Up(), "creates it again"))
	case n.Power == Off:
		return d.refuse(n, problem.RepairLeftAlone, "is not repaired: its server is off, perhaps on purpose",
			advice.Run(advice.Up(), "starts it"))
	case n.Emptied && n.Record.Reboot.Done && n.Record.Reboot.in(n): // a new server could die of the same change
		return d.refuse(n, problem.RepairLeftAlone, "is not repaired: an interrupted run of bastide was changing it",
			advice.Sayf("run that command again, or `%s`", byHand(n)))
	case n.Power == Changing || d.Now.Sub(n.Changed) < d.settling(n):
		d.note(n, justChanged)
		return false
	case n.Unplugged != "":
		return d.refuse(n, problem.RepairCannotSee,
			"is not repaired, because the cause may be elsewhere: "+n.Unplugged, solveFirst)
	case filtered >= 0:
		at := d.Nodes[filtered]
		return d.refuse(n, problem.RepairCannotSee,
			"is not repaired, because the cause may be elsewhere: "+at.Group.Describe(at.Name),
			at.Group.Advice().And(advice.Sayf("if that is not the cause, run `%s`", byHand(n))))
	case n.Answers:
		return d.refuse(n, problem.RepairNotDead, "is not repaired: it is not Ready, but its Talos answers",
			advice.Sayf("look at it, or run `%s`", advice.Bastide("node", "reboot", advice.Env, n.Name)))
	case n.Kubelet != Silent:
		return d.refuse(n, problem.RepairNotDead, "is not repaired: its Talos does not answer, but its kubelet reports",
			advice.Sayf("look at it, or run `%s`", n.Restart))
	}
	return true
}

const justChanged = "is not repaired yet: its server has just changed at Scaleway"

// settling is how long a server is left alone after a change. A release deletes nothing, so it can come sooner than the
// other steps.
func (w World) settling(n Node) time.Duration {
	if w.releases() && !n.Metal {
		return min(w.forRelease(), w.grace(n))
	}
	return min(forBoot, w.grace(n))
}

// repair chooses the reboot of a dead node or, if that has not helped in time, its release and then its replacement.
func (d *decider) repair(n Node) {
	rebooted := n.Record.Reboot
	grace := d.grace(n)
	switch {
	case d.release(n):
	case rebooted.Done && rebooted.in(n) && (d.Now.Sub(rebooted.At) < grace || d.Now.Sub(n.down()) < d.May.Replace()):
		d.note(n, fmt.Sprintf("was rebooted %s ago, and has %s to come back", span(d.Now.Sub(rebooted.At)), span(grace)))
	case d.Now.Sub(n.Changed) < min(forBoot, grace):
		d.note(n, justChanged)
	case !rebooted.Done || !rebooted.in(n):
		d.Step, d.Node = Reboot, n
	default:
		d.replace(n)
	}
}

// replace chooses the replacement of a node, unless it was replaced recently or the file does not allow it.
func (d *decider) replace(n Node) {
	before := n.Record.Replacement
	switch {
	case !before.At.IsZero() && d.Now.Sub(before.At) < betweenReplacements && (before.Server != n.Server || before.in(n)):
		d.refuse(n, problem.RepairRepeated,
			"is not replaced again: the last replacement began only "+span(d.Now.Sub(before.At))+" ago",
			advice.Sayf("find the cause, then run `%s`", replaceCommand(n.Name)))
	case d.replaceable(n):
		d.Step, d.Node = Remove, n
	}
}

// replaceable says that the file allows what a replacement costs.
func (d *decider) replaceable(n Node) bool {
	replace := replaceCommand(n.Name)
	switch {
	case d.May.Replace() == 0:
		return d.refuse(n, problem.RepairRebootFailed,
			"is still dead after a reboot, and the file has no maintenance.repair.replaceAfter",
			advice.Sayf("run `%s`", replace))
	case n.Metal:
		return d.refuse(n, problem.RepairMetal,
			"is still dead after a reboot; maintain does not replace Elastic Metal, "+
				"because that orders and pays for another server",
			advice.Sayf("look at it in the Scaleway console, or run `%s`", replace))
	case len(n.Data) > 0 && !d.May.DeleteLocalData:
		return d.refuse(n, problem.RepairLocalData, "is not replaced: that would delete "+strings.Join(n.Data, ", "),
			advice.Sayf("if that data may go, run `%s`, or set maintenance.repair.deleteLocalData", replace))
	case n.UID == "" && !d.unfinished(n) && !d.May.DeleteLocalData:
		return d.refuse(n, problem.RepairLocalData,
			"is not replaced: its Node was deleted, so nothing says what data its pods have left on it",
			advice.Sayf("if that data may go, run `%s`, or set maintenance.repair.deleteLocalData", replace))
	case n.Differs != "":
		return d.refuse(n, problem.RepairFileDiffers,
			"is not replaced: a new node would get what is not applied yet: "+n.Differs,
			advice.Sayf("if the file is right, run `%s`, which applies all of it", replace))
	}
	return true
}

// grace is how long a reboot may take to help. It is as long after a late reboot as after one on time.
func (w World) grace(n Node) time.Duration {
	if w.May.Replace() == 0 {
		return w.rebootAfter(n)
	}
	return w.May.Replace() - w.May.Reboot()
}

var statusCommand = advice.Bastide("status", advice.Env)

// solveFirst is the advice if the cause of a dead node may be elsewhere.
var solveFirst = advice.Sayf("run `%s`, and solve its first problem", statusCommand)

func replaceCommand(node string) advice.Command {
	return advice.Bastide("node", "replace", advice.Env, node)
}

// byHand is the mildest command that can bring a node back.
func byHand(n Node) advice.Command {
	if n.Power == Running {
		return n.Restart
	}
	return statusCommand
}

func (d *decider) note(n Node, text string) { d.Notes = append(d.Notes, n.Name+" "+text) }

// refuse adds the reason why a node is not repaired. It returns false, so that a check can end with it.
func (d *decider) refuse(n Node, cause problem.Cause, text string, do advice.Advice) bool {
	d.Problems = append(d.Problems, problemOf(n.Name, cause, text, do))
	return false
}

func problemOf(node string, cause problem.Cause, text string, do advice.Advice) problem.Problem {
	return problem.Problem{Cause: cause, Subject: node, Nodes: []string{node}, What: node + " " + text, Advice: do}
}

// span writes 15m for 15m0s.
func span(d time.Duration) string {
	if d < time.Minute {
		return max(d, 0).Round(time.Second).String()
	}
	return strings.TrimSuffix(d.Round(time.Minute).String(), "0s")
}
