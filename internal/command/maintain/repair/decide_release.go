package repair

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// A release frees the volumes of a dead worker: its server is powered off, and then its Node gets the out-of-service
// taint. Only the state of the server makes that safe. The waiting times merely give the reboot its chance.

// metalReboot is the least time before Elastic Metal is rebooted, if the file has releaseAfter. Such a file has a short
// rebootAfter for the sake of its Instances, and Elastic Metal boots slowly.
const metalReboot = 15 * time.Minute

func (w World) releases() bool { return w.May.Release() > 0 }

// rebootAfter is how long a node has to be dead before its reboot.
func (w World) rebootAfter(n Node) time.Duration {
	if n.Metal && w.releases() {
		return max(w.May.Reboot(), metalReboot)
	}
	return w.May.Reboot()
}

// forRelease is how long a server has after its start before it is powered off.
func (w World) forRelease() time.Duration { return min(forReturn, w.May.Release()) }

// releasing reports whether a release began in the node's present outage, and has not ended.
func (n Node) releasing() bool { return n.Record.Release.in(n) && !n.Record.Release.Done }

// offByRelease reports whether a release has ended, and the server has stayed off.
func (n Node) offByRelease() bool { return n.Released && n.Power == Off }

// wasReleased reports whether a node has not worked since its release. up may have started its server meanwhile.
func (n Node) wasReleased() bool {
	recorded := n.Kubelet == Silent && n.Record.Release.in(n) && n.Record.Release.Done
	return !n.works() && (n.Released || recorded)
}

// finishRelease goes on with a release that was interrupted after the call that stops the server. Other sick nodes do
// not hold it back, because nothing more is switched off.
func (d *decider) finishRelease(n Node) {
	switch {
	case n.Frozen || n.Handled != "":
		d.mayRepair(n) // it says why not
	case n.Power == Off:
		d.Step, d.Node = Release, n
	case d.Now.Sub(n.Record.Release.At) < d.forRelease():
		d.note(n, "is being powered off, to free its volumes")
	default:
		d.explainAttached(n, "maintain has asked Scaleway to power its server off, and the server has not stopped")
	}
}

// afterRelease replaces a node that is off and out of service, when the file asks for that.
func (d *decider) afterRelease(n Node) {
	due := d.May.Replace() > 0 && d.Now.Sub(n.down()) >= d.May.Replace()
	if due && d.mayRepair(n) {
		d.replace(n)
	}
}

func releasedProblem(node string) problem.Problem {
	return problemOf(node, problem.RepairReleased,
		"was still dead after a reboot, so maintain powered it off, and let Kubernetes move its pods and volumes",
		advice.Sayf("run `%s`; to try the old server again, run `%s`", replaceCommand(node), advice.Up()))
}

// release chooses the release of a node whose reboot has failed or has not helped. It reports whether the node's
// volumes are dealt with in this round, by that step or by a wait for it.
func (d *decider) release(n Node) bool {
	reboot := n.Record.Reboot
	tried := reboot.in(n) && (reboot.Done || reboot.Failed)
	if !d.releases() || !tried || len(n.Stranded.Claims) == 0 {
		return false
	}

	wait := d.May.Release() - d.Now.Sub(n.down())
	if reboot.Done {
		wait = max(wait, d.forRelease()-d.Now.Sub(reboot.At))
	}

	why := d.againstRelease(n)
	switch {
	case wait > 0 && why == "" && reboot.Done:
		d.note(n, fmt.Sprintf("was rebooted; if it is not back in %s, it is powered off to free its volumes", span(wait)))
		return true
	case wait > 0:
		return false
	case why != "":
		d.explainAttached(n, why)
		return false
	}

	d.Step, d.Node = Release, n
	return true
}

// againstRelease says why powering a node off would not help, or could do harm. It is empty if nothing speaks against
// it.
func (w World) againstRelease(n Node) string {
	off := slices.IndexFunc(w.Nodes, func(other Node) bool { return other.Name != n.Name && other.Power != Running })
	switch {
	case n.Metal:
		return "maintain does not power off Elastic Metal"
	case n.Scratch:
		return "powering it off would erase its scratch disk"
	case len(n.Stranded.Local) > 0:
		return "it also has data that cannot move: " + strings.Join(n.Stranded.Local, ", ")
	case off >= 0: // a pod that kills its hosts could otherwise switch off a whole pool
		return w.Nodes[off].Name + " is off already, and maintain powers off only one server at a time"
	case len(n.Stranded.Movable) == 0:
		return "no other node can take the pods that use them"
	}
	return ""
}

// explainAttached adds the reason why the volumes of a dead node stay on it.
func (d *decider) explainAttached(n Node, why string) {
	d.refuse(n, problem.RepairVolumesHeld, "is dead, and its volumes are still attached to it: "+why,
		advice.Sayf("run `%s`, which shows how to free them or to replace the node", statusCommand))
}
