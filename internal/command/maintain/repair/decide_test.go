package repair

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

var midnight = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

func working(name string, generation int) Node {
	id := fmt.Sprint(name, "-", generation)
	return Node{Name: name, Zone: "fr-par-1", ControlPlane: strings.HasPrefix(name, "cp"), Power: Running, Server: "server-" + id,
		Parts: []string{"disk-" + id, "server-" + id}, Restart: advice.Command{"scw", "instance", "server", "reboot", id}, Answers: true, Kubelet: Ready,
		UID: "uid-" + id}
}

// night has a worker that died at midnight. It is the last node.
func night(after time.Duration) World {
	n := working("w-2", 0)
	n.Answers = false
	n.Kubelet = Silent
	n.Since = midnight
	n.Heard = midnight.Add(-time.Minute)
	return World{Now: midnight.Add(after), May: estate.Repair{RebootAfter: "15m", ReplaceAfter: "30m"},
		Nodes: []Node{working("cp-1", 0), working("w-1", 0), n}}
}

func rebootedAt(n *Node, after time.Duration) {
	n.Record.Reboot = Attempt{Server: n.Server, Outage: n.Since, At: midnight.Add(after), Done: true}
}

func begunAt(n *Node, after time.Duration) {
	n.Record.Replacement = Attempt{Server: n.Server, Outage: n.Since, At: midnight.Add(after), UID: n.UID, Parts: n.Parts}
}

func TestDecide(t *testing.T) {
	const m, day = time.Minute, 24 * time.Hour
	rebooted := func(then func(*World, *Node)) func(*World, *Node) {
		return func(w *World, n *Node) { rebootedAt(n, 15*m); then(w, n) }
	}
	killed := func(then func(*World, *Node)) func(*World, *Node) {
		return rebooted(func(w *World, n *Node) { begunAt(n, 30*m); n.Emptied = true; then(w, n) })
	}
	removed := func(then func(*World, *Node)) func(*World, *Node) {
		return killed(func(w *World, n *Node) { *n = Node{Name: n.Name, Zone: n.Zone, Record: n.Record}; then(w, n) })
	}
	joined := func(n *Node) { record := n.Record; *n = working(n.Name, 1); n.Record = record }
	missing := func(then func(*World, *Node)) func(*World, *Node) {
		return func(w *World, n *Node) {
			n.Record.Missing = Missing{Server: n.Server, Since: midnight}
			n.Kubelet, n.UID = Absent, ""
			then(w, n)
			n.Since = time.Time{}
		}
	}
	same := func(*World, *Node) {}
	for name, c := range map[string]struct {
		after  time.Duration
		change func(*World, *Node)
		step   Step
		cause  problem.Cause
		says   string // in the problem with its command, or in a note
	}{
		"off and out of service": {day, func(_ *World, n *Node) {
			n.Power = Off
			n.OutOfService = true
		}, Nothing, problem.None, "out of service"},
		"another is out of service": {day, func(w *World, _ *Node) {
			w.Nodes[1].Power = Off
			w.Nodes[1].OutOfService = true
		}, Reboot, problem.None, ""},
		"all work":                      {day, func(_ *World, n *Node) { *n = working("w-2", 0) }, Nothing, problem.None, ""},
		"not due":                       {14 * m, same, Nothing, problem.None, "not Ready for 14m; a dead worker is rebooted after 15m"},
		"due":                           {15 * m, same, Reboot, problem.None, ""},
		"long dead, and never rebooted": {day, same, Reboot, problem.None, ""},
		"its Lease is newer":            {20 * m, func(_ *World, n *Node) { n.Heard = midnight.Add(10 * m) }, Nothing, problem.None, "not Ready for 10m"},
		"the clocks went back":          {-time.Hour, same, Nothing, problem.None, "not Ready for 0s"},
		"Kubernetes has not noticed":    {day, func(_ *World, n *Node) { n.Kubelet = Ready }, Nothing, problem.None, ""},
		"it is being created": {day, func(w *World, n *Node) {
			n.Kubelet, n.UID = Absent, ""
			n.Changed = w.Now.Add(-m)
		}, Nothing, problem.None, ""},
		"its Node was deleted": {day, func(_ *World, n *Node) {
			n.Kubelet, n.UID = Absent, ""
		}, NoteMissing, problem.RepairNoNode, "$ scw instance server reboot"},
		"missing, and not due":       {14 * m, missing(same), Nothing, problem.None, "not Ready for 14m"},
		"missing, and due":           {15 * m, missing(same), Reboot, problem.None, ""},
		"missing, but it answers":    {day, missing(func(_ *World, n *Node) { n.Answers = true }), Nothing, problem.None, ""},
		"another server was missing": {day, missing(func(_ *World, n *Node) { n.Server = "new" }), NoteMissing, problem.RepairNoNode, ""},
		"missing after a reboot":     {day, missing(rebooted(same)), Nothing, problem.RepairLocalData, "its Node was deleted"},
		"missing, and data may go":   {day, missing(rebooted(func(w *World, _ *Node) { w.May.DeleteLocalData = true })), Remove, problem.None, ""},
		"an upgrade stopped there, and a reboot did not help": {day, rebooted(func(_ *World, n *Node) {
			n.Emptied = true
		}), Nothing, problem.RepairLeftAlone, "interrupted run"},
		"a control plane node": {day, func(_ *World, n *Node) {
			n.ControlPlane = true
		}, Nothing, problem.None, "only reports control plane nodes"},
		"Talos answers": {day, func(_ *World, n *Node) {
			n.Answers = true
		}, Nothing, problem.RepairNotDead, "$ bastide node reboot ENV w-2"},
		"the kubelet reports": {day, func(_ *World, n *Node) {
			n.Kubelet = NotReady
		}, Nothing, problem.RepairNotDead, "$ scw instance server reboot"},
		"off":                      {day, func(_ *World, n *Node) { n.Power = Off }, Nothing, problem.RepairLeftAlone, "$ bastide up ENV"},
		"deleted":                  {day, func(_ *World, n *Node) { n.Power = Gone }, Nothing, problem.RepairLeftAlone, "$ bastide up ENV"},
		"stopping":                 {day, func(_ *World, n *Node) { n.Power = Changing }, Nothing, problem.None, "has just changed"},
		"a person just started it": {day, func(w *World, n *Node) { n.Changed = w.Now.Add(-9 * m) }, Nothing, problem.None, "has just changed"},
		"frozen":                   {day, func(_ *World, n *Node) { n.Frozen = true }, Nothing, problem.RepairLeftAlone, "frozen"},
		"cordoned": {day, func(_ *World, n *Node) {
			n.Handled = "kubectl cordoned it"
		}, Nothing, problem.RepairLeftAlone, "kubectl cordoned it"},
		"an upgrade stopped there":      {day, func(_ *World, n *Node) { n.Emptied = true }, Reboot, problem.None, ""},
		"blind":                         {day, func(w *World, _ *Node) { w.OtherFault = "etcd is full" }, Nothing, problem.RepairCannotSee, "etcd is full"},
		"behind a security group":       {day, func(_ *World, n *Node) { n.Group.ID = "g" }, Nothing, problem.RepairCannotSee, "group g"},
		"a group of the control plane":  {day, func(w *World, _ *Node) { w.Nodes[0].Group.ID = "g" }, Nothing, problem.RepairCannotSee, "group g"},
		"groups are unknown":            {day, func(_ *World, n *Node) { n.Group.Unread = "503" }, Nothing, problem.RepairCannotSee, "503"},
		"out of the network":            {day, func(_ *World, n *Node) { n.Unplugged = "no interface" }, Nothing, problem.RepairCannotSee, "no interface"},
		"alone in its zone":             {day, func(_ *World, n *Node) { n.Zone = "fr-par-2" }, Nothing, problem.RepairCannotSee, "only node in fr-par-2"},
		"another worker is silent":      {day, func(w *World, _ *Node) { w.Nodes[1].Answers = false }, Nothing, problem.RepairSeveralSick, "w-1"},
		"the control plane is sick":     {day, func(w *World, _ *Node) { w.Nodes[0].Kubelet = NotReady }, Nothing, problem.RepairSeveralSick, "cp-1"},
		"rebooted":                      {29 * m, rebooted(same), Nothing, problem.None, "rebooted 14m ago"},
		"the reboot did not help":       {30 * m, rebooted(same), Remove, problem.None, ""},
		"a late reboot has its time":    {day, func(_ *World, n *Node) { rebootedAt(n, day-14*m) }, Nothing, problem.None, "has 15m to come back"},
		"the reboot was killed":         {day, rebooted(func(_ *World, n *Node) { n.Record.Reboot.Done = false }), Reboot, problem.None, ""},
		"rebooted in an earlier outage": {day, rebooted(func(_ *World, n *Node) { n.Since = midnight.Add(time.Hour) }), Reboot, problem.None, ""},
		"another server was rebooted":   {day, rebooted(func(_ *World, n *Node) { n.Server = "new" }), Reboot, problem.None, ""},
		"the file allows only a reboot": {30 * m, rebooted(func(w *World, _ *Node) { w.May.ReplaceAfter = "" }), Nothing, problem.RepairRebootFailed,
			"$ bastide node replace ENV w-2"},
		"Elastic Metal is rebooted": {day, func(_ *World, n *Node) { n.Metal = true }, Reboot, problem.None, ""},
		"Elastic Metal is not replaced": {day, rebooted(func(w *World, n *Node) { n.Metal, w.May.DeleteLocalData = true, true }), Nothing,
			problem.RepairMetal, "pays"},
		"local data": {day, rebooted(func(_ *World, n *Node) { n.Data = []string{"a volume"} }), Nothing, problem.RepairLocalData,
			"would delete a volume"},
		"local data that may go": {day, rebooted(func(w *World, n *Node) { n.Data, w.May.DeleteLocalData = []string{"a"}, true }), Remove,
			problem.None, ""},
		"the file differs": {day, rebooted(func(_ *World, n *Node) { n.Differs = "a patch" }), Nothing, problem.RepairFileDiffers, "a patch"},
		"replaced this week": {day, rebooted(func(_ *World, n *Node) {
			n.Record.Replacement = Attempt{Server: "old", At: midnight.Add(-5 * day), Done: true}
		}), Nothing, problem.RepairRepeated, "144h0m ago"},
		"replaced last week": {day, rebooted(func(_ *World, n *Node) {
			n.Record.Replacement = Attempt{Server: "old", At: midnight.Add(-6 * day), Done: true}
		}), Remove, problem.None, ""},
		"killed when it was off": {31 * m, killed(func(_ *World, n *Node) { n.Power = Off }), Remove, problem.None, ""},
		"killed when its disk was left": {31 * m, killed(func(_ *World, n *Node) {
			n.Power, n.Server = Gone, ""
			n.Parts, n.UID = n.Parts[:1], ""
		}), Remove, problem.None, ""},
		"killed, and leave is withdrawn": {31 * m, killed(func(w *World, _ *Node) { w.May.ReplaceAfter = "" }), Nothing, problem.RepairRebootFailed, ""},
		"killed, and it came back":       {40 * m, killed(func(_ *World, n *Node) { n.Kubelet, n.Answers = Ready, true }), Nothing, problem.None, ""},
		"killed, back, and switched off": {2 * time.Hour, killed(func(_ *World, n *Node) {
			n.Since = midnight.Add(time.Hour)
			n.Power = Off
		}), Nothing, problem.RepairLeftAlone, "off"},
		"killed, and up used its disk": {31 * m, killed(func(_ *World, n *Node) { n.Server, n.Parts = "new", []string{n.Parts[0], "new"} }), Create,
			problem.None, ""},
		"removed":            {31 * m, removed(same), Create, problem.None, ""},
		"removed, and blind": {31 * m, removed(func(w *World, _ *Node) { w.OtherFault = "no quorum" }), Nothing, problem.RepairCannotSee, ""},
		"removed, and the file changed": {31 * m, removed(func(_ *World, n *Node) { n.Differs = "a patch" }), Nothing, problem.RepairFileDiffers,
			"$ bastide plan ENV"},
		"removed two days ago":   {2 * day, removed(same), Nothing, problem.None, ""},
		"joined, and not in DNS": {40 * m, removed(func(_ *World, n *Node) { joined(n) }), Create, problem.None, ""},
		"joined, and switched off": {2 * time.Hour, removed(func(_ *World, n *Node) {
			joined(n)
			n.Power = Off
			n.Answers = false
			n.Kubelet = Silent
			n.Since = midnight.Add(time.Hour)
		}), Nothing, problem.RepairLeftAlone, "off"},
	} {
		t.Run(name, func(t *testing.T) {
			w := night(c.after)
			c.change(&w, &w.Nodes[2])
			d := Decide(w)
			cause := ""
			said := strings.Join(d.Notes, "\n")
			for _, p := range d.Problems {
				cause += p.Cause.String()
				said += p.Text() + "\n$ " + p.Advice.Command.String()
			}
			if d.Step != c.step || cause != c.cause.String() || !strings.Contains(said, c.says) || (d.Step != Nothing && d.Node.Name != "w-2") {
				t.Errorf("step %d of %q with the cause %q, want %d, %q and %q:\n%s", d.Step, d.Node.Name, cause, c.step, c.cause, c.says, said)
			}
			if slices.ContainsFunc(d.Problems, hasNoCommand) {
				t.Errorf("a refusal has no command: %+v", d.Problems)
			}
		})
	}
}

// A replacement that a kill or up has ended stays in its record for a day.
func TestAnUnfinishedRecordHidesNoOtherNodesData(t *testing.T) {
	w := night(time.Hour)
	rebootedAt(&w.Nodes[2], 15*time.Minute)
	old := working("w-1", 0)
	begunAt(&old, -time.Hour)
	w.Nodes[1] = working("w-1", 1)
	w.Nodes[1].Record = old.Record
	err := w.addData(t.Context(), func(_ context.Context, node string) ([]string, error) { return []string{"a volume of " + node}, nil })
	if err != nil || !w.unfinished(w.Nodes[1]) {
		t.Fatalf("%+v: %v", w.Nodes[1], err)
	}
	if d := Decide(w); d.Step != Nothing || len(d.Problems) != 1 || !strings.HasSuffix(d.Problems[0].Text(), "would delete a volume of w-2") {
		t.Errorf("step %d of %q, and %+v", d.Step, d.Node.Name, d.Problems)
	}
}

func TestKubeletOf(t *testing.T) {
	for want, ready := range map[Kubelet]core.NodeCondition{
		Ready:    {Status: core.ConditionTrue},
		NotReady: {Status: core.ConditionFalse},
		Silent:   {Status: core.ConditionUnknown, Reason: "NodeStatusUnknown"},
		Absent:   {Status: core.ConditionUnknown, Reason: "NodeStatusNeverUpdated"},
	} {
		ready.Type = core.NodeReady
		ready.LastTransitionTime = metav1.NewTime(midnight)
		node := &core.Node{Status: core.NodeStatus{Conditions: []core.NodeCondition{{Type: core.NodeDiskPressure, Status: core.ConditionTrue}, ready}}}
		if got, since := kubeletOf(node); got != want || since.Equal(midnight) == (want == Absent) {
			t.Errorf("%+v is %d since %s, want %d", ready, got, since, want)
		}
	}
}
