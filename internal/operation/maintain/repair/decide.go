package repair

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/operation/maintain/round"
	"bastide/internal/outcome/shell"
	"bastide/internal/ui"
)

// Step is what happens to a node next.
type Step int

// The steps. A replacement is Remove and then Create.
const (
	Nothing Step = iota
	Reboot
	Remove
	Create
)

// Decision has at most one step.
type Decision struct {
	Step     Step
	Node     Node
	Problems []ui.Problem // why a repair that is due does not happen
	Notes    []string     // about those that are not due yet
}

// The causes of refusals. They are in the JSON and in alerts, so they never change.
const (
	causeBlind     = "repair-cannot-see"
	causeSeveral   = "repair-several-sick"
	causeUnsure    = "repair-not-dead"
	causeLeftAlone = "repair-left-alone"
	causeNoHelp    = "repair-reboot-failed"
	causeMetal     = "repair-metal"
	causeData      = "repair-local-data"
	causeRepeated  = "repair-repeated"
	causeDiffers   = "repair-file-differs"
	causeObstacle  = "repair-obstacle"
	causeNoNode    = "repair-no-node"
	causeFlapping  = "repair-flapping"
)

const (
	// betweenReplacements is the least time between two of one node. A second death has a cause that a new server does not cure.
	betweenReplacements = 7 * 24 * time.Hour
	// forReplacement is how long later rounds continue one. After that, a person has probably taken over.
	forReplacement = 24 * time.Hour
	// forBoot is how long a server that just changed is left alone at most: a person may have started it.
	forBoot = 10 * time.Minute
)

// Decide is a pure function.
func Decide(w World) Decision {
	d := &decider{World: w}
	for _, n := range w.Nodes {
		switch {
		case w.unfinished(n):
			d.continues(n)
		case n.works():
		case n.ControlPlane:
			d.note(n, "is not repaired: maintain only reports control plane nodes")
		case w.lostToKubernetes(n):
			d.refuse(n, causeNoNode, "is not repaired: its Talos does not answer, and Kubernetes has no report of it, "+
				"so nothing says since when it is dead; its Node may have been deleted",
				"run `"+n.Restart+"`; if that does not help, run `"+d.replace(n)+"`")
		case n.Kubelet == Absent || n.Kubelet == Ready:
			// It is still being created, or Kubernetes has not noticed. status says which.
		case w.Now.Sub(n.down()) < w.May.Reboot():
			d.note(n, fmt.Sprintf("is not Ready for %s; a dead worker is rebooted after %s", span(w.Now.Sub(n.down())), span(w.May.Reboot())))
		case d.clear(n) && d.dead(n):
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
	return n.Kubelet == Absent && n.Power == Running && !n.Answers && w.Now.Sub(n.Changed) >= w.May.Reboot()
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

func (d *decider) continues(n Node) {
	switch {
	case n.works() && (d.Blind != "" || slices.ContainsFunc(d.Nodes, func(other Node) bool { return !other.works() })):
		// The rest can wait, and a node that works is no problem.
	case !d.clear(n):
	case n.remains():
		if d.replaceable(n) {
			d.Step, d.Node = Remove, n
		}
	case n.Differs != "":
		d.refuse(n, causeDiffers, "is not created again: it would get what is not applied yet: "+n.Differs,
			"run `bastide plan "+d.quotedEnv+"`, and apply that with `bastide up "+d.quotedEnv+"`")
	default:
		d.Step, d.Node = Create, n
	}
}

// clear says that the trouble is the node's own, and that it is maintain's to solve.
func (d *decider) clear(n Node) bool {
	var sick []string
	for _, other := range d.Nodes {
		if other.Name != n.Name && !other.works() {
			sick = append(sick, other.Name)
		}
	}
	switch {
	case n.Frozen:
		return d.refuse(n, causeLeftAlone, "is not repaired: it is frozen", "remove it from frozen in the file, or run `"+d.byHand(n)+"`")
	case n.Handled != "":
		return d.refuse(n, causeLeftAlone, "is not repaired: "+n.Handled, "end that, or run `"+d.byHand(n)+"`")
	case d.Blind != "":
		return d.refuse(n, causeBlind, "is not repaired, because the cause may be elsewhere: "+d.Blind, d.status())
	case len(sick) > 0:
		return d.refuse(n, causeSeveral, "is not repaired: other nodes are sick too, so they may have one cause: "+strings.Join(sick, ", "), d.status())
	case !slices.ContainsFunc(d.Nodes, func(other Node) bool { return other.Name != n.Name && other.Zone == n.Zone }):
		return d.refuse(n, causeBlind, "is not repaired: it is the only node in "+n.Zone+", so the zone may be what failed",
			"if the zone works, run `"+d.byHand(n)+"`")
	}
	return true
}

// dead says that all witnesses agree.
func (d *decider) dead(n Node) bool {
	up := "run `bastide up " + d.quotedEnv + "`"
	switch {
	case n.Power == Gone:
		return d.refuse(n, causeLeftAlone, "is not repaired: its server was deleted, perhaps on purpose", up+", which creates it again")
	case n.Power == Off:
		return d.refuse(n, causeLeftAlone, "is not repaired: its server is off, perhaps on purpose", up+", which starts it")
	case n.Emptied:
		return d.refuse(n, causeLeftAlone, "is not repaired: an interrupted run of bastide was changing it", "run that command again, or `"+d.byHand(n)+"`")
	case n.Power == Changing || d.Now.Sub(n.Changed) < min(forBoot, d.grace()):
		d.note(n, "is not repaired yet: its server has just changed at Scaleway")
		return false
	case n.Unplugged != "":
		return d.refuse(n, causeBlind, "is not repaired, because the cause may be elsewhere: "+n.Unplugged, d.status())
	case n.Answers:
		return d.refuse(n, causeUnsure, "is not repaired: it is not Ready, but its Talos answers", "look at it, or run `bastide node reboot "+d.quotedEnv+" "+shell.Word(n.Name)+"`")
	case n.Kubelet != Silent:
		return d.refuse(n, causeUnsure, "is not repaired: its Talos does not answer, but its kubelet reports", "look at it, or run `"+n.Restart+"`")
	}
	return true
}

func (d *decider) repair(n Node) {
	rebooted, before := n.Record.Reboot, n.Record.Replacement
	switch {
	case !rebooted.Done || !rebooted.in(n):
		d.Step, d.Node = Reboot, n
	case d.Now.Sub(rebooted.At) < d.grace() || d.Now.Sub(n.down()) < d.May.Replace():
		d.note(n, fmt.Sprintf("was rebooted %s ago, and has %s to come back", span(d.Now.Sub(rebooted.At)), span(d.grace())))
	case !before.At.IsZero() && d.Now.Sub(before.At) < betweenReplacements && (before.Server != n.Server || before.in(n)):
		d.refuse(n, causeRepeated, "is not replaced again: the last replacement began only "+span(d.Now.Sub(before.At))+" ago",
			"find the cause, then run `"+d.replace(n)+"`")
	case d.replaceable(n):
		d.Step, d.Node = Remove, n
	}
}

// replaceable says that the file allows what a replacement costs.
func (d *decider) replaceable(n Node) bool {
	replace := "run `" + d.replace(n) + "`"
	switch {
	case d.May.Replace() == 0:
		return d.refuse(n, causeNoHelp, "is still dead after a reboot, and the file has no maintenance.repair.replaceAfter", replace)
	case n.Metal:
		return d.refuse(n, causeMetal, "is still dead after a reboot; maintain does not replace Elastic Metal, because that orders and pays for another server",
			"look at it in the Scaleway console, or "+replace)
	case len(n.Data) > 0 && !d.May.DeleteLocalData:
		return d.refuse(n, causeData, "is not replaced: that would delete "+strings.Join(n.Data, ", "),
			"if that data may go, "+replace+", or set maintenance.repair.deleteLocalData")
	case n.Differs != "":
		return d.refuse(n, causeDiffers, "is not replaced: a new node would get what is not applied yet: "+n.Differs,
			"if the file is right, "+replace+", which applies all of it")
	}
	return true
}

// grace is how long a reboot may take to help. It is as long after a late reboot as after one on time.
func (w World) grace() time.Duration {
	if w.May.Replace() == 0 {
		return w.May.Reboot()
	}
	return w.May.Replace() - w.May.Reboot()
}

func (w World) status() string {
	return "run `bastide status " + w.quotedEnv + "`, and solve its first problem"
}

func (w World) replace(n Node) string {
	return "bastide node replace " + w.quotedEnv + " " + shell.Word(n.Name)
}

// byHand is the mildest command that can bring a node back.
func (w World) byHand(n Node) string {
	if n.Power == Running {
		return n.Restart
	}
	return "bastide status " + w.quotedEnv
}

func (d *decider) note(n Node, text string) { d.Notes = append(d.Notes, n.Name+" "+text) }

// refuse always returns false.
func (d *decider) refuse(n Node, cause, text, advice string) bool {
	d.Problems = append(d.Problems, problem(n.Name, cause, text, advice))
	return false
}

func problem(node, cause, text, advice string) ui.Problem {
	return round.Advise(ui.Problem{Cause: cause, Subject: node, Nodes: []string{node}, Text: node + " " + text}, advice)
}

// span writes 15m for 15m0s.
func span(d time.Duration) string {
	if d < time.Minute {
		return max(d, 0).Round(time.Second).String()
	}
	return strings.TrimSuffix(d.Round(time.Minute).String(), "0s")
}
