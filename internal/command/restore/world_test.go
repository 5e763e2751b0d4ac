package restore

import (
	"slices"
	"time"

	"bastide/internal/command/status"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos/diagnosis"
)

// machine is a control plane node as it really is. The diagnosis sees less.
type machine struct {
	server   string // "" if it is gone, off, running, or hung and dead: a restart cures only the first
	disk     string // "" if it is gone, usable, or locked
	revision int64  // of etcd's data on the disk; 0 for none
	etcd     string // serves once it has seen a quorum; restarted, cut off, broken, or damaged: then nobody can read its data
	booting  bool
	corrupt  bool
}

// kinds are the states in which a node begins. The diagnosis cannot tell the last ones from others.
var kinds = []string{"running", "restarted", "cut off", "booting", "empty", "off", "dead", "disk left", "locked", "gone", "broken", "hung", "damaged"}

const hiddenKinds = 2

func newMachine(kind string, revision int64) machine {
	m := machine{server: "running", disk: "usable", revision: revision, etcd: "restarted"}
	switch kind {
	case "running":
		m.etcd = "serves"
	case "cut off", "broken", "damaged":
		m.etcd = kind
	case "booting":
		m.booting = true
	case "empty":
		m.revision = 0
	case "off", "hung", "dead":
		m.server = kind
	case "disk left":
		m.server = ""
	case "locked":
		m.server, m.disk = "", "locked"
	case "gone":
		m = machine{}
	}
	return m
}

type kept struct {
	revision int64
	by       string
}

// world is a control plane with its bucket. It is a value, so a copy is the state that a kill leaves.
type world struct {
	size      int
	nodes     [5]machine
	snapshots [6]kept // the first with revision 0 ends them
	intent    store.Intent
	committed int64  // what a quorum has in its logs
	aside     int64  // the highest revision on disks that were set aside
	mark      string // the data of the last restore
	token     string // of that restore
	alarm     string
	data      dataWorld

	keep int64 // the highest revision that could be read at first; it may never be lost
	want int64 // the least that the cluster must have in the end
}

// newWorld gives one node newer data than the others. The snapshot may have any revision, or 0 for none.
func newWorld(kinds []string, newest int, snapshot int64) world {
	w := world{size: len(kinds), committed: snapshot, keep: snapshot}
	w.snapshots[0] = kept{snapshot, store.TakenBySchedule}
	for i, kind := range kinds {
		m := newMachine(kind, map[bool]int64{false: 2, true: 4}[i == newest])
		w.nodes[i] = m
		w.committed = max(w.committed, m.revision)
		if m.server != "dead" && m.disk == "usable" && m.etcd != "damaged" {
			w.keep = max(w.keep, m.revision)
		}
	}
	w.want = w.keep
	w.settle()
	return w
}

func (m machine) takesPart() bool {
	return m.server == "running" && !m.booting && (m.etcd == "serves" || m.etcd == "restarted")
}

func (w *world) quorum() bool {
	members := 0
	for _, m := range w.nodes[:w.size] {
		if m.takesPart() && m.revision > 0 {
			members++
		}
	}
	return members > w.size/2
}

// settle is what etcd does by itself: with a quorum, members catch up and empty nodes join.
func (w *world) settle() {
	if !w.quorum() {
		return
	}
	for i, m := range w.nodes[:w.size] {
		if m.takesPart() {
			w.nodes[i].revision, w.nodes[i].etcd = w.committed, "serves"
		}
	}
}

// highest is the newest data that exists anywhere.
func (w *world) highest() int64 {
	highest := w.aside
	for _, s := range w.snapshots {
		highest = max(highest, s.revision)
	}
	for _, m := range w.nodes {
		if m.etcd != "damaged" {
			highest = max(highest, m.revision)
		}
	}
	return highest
}

var names = []string{"cp-1", "cp-2", "cp-3", "cp-4", "cp-5"}

// seen is what the cluster layer would report.
func (w *world) seen() diagnosis.State {
	s := diagnosis.State{Nodes: make([]diagnosis.Node, w.size)}
	quorum := w.quorum()
	owned := slices.ContainsFunc(w.nodes[:], func(m machine) bool { return m.corrupt })
	for i, m := range w.nodes[:w.size] {
		n := diagnosis.Node{Name: names[i], Restart: advice.Command{"restart", names[i]}, Logs: advice.Command{"logs"}}
		if m.disk == "locked" {
			n.Locked.Advice = advice.Sayf("find its key, and run `%s`", advice.Command{"tag"}) // which the user cannot
		}
		switch {
		case m.server == "":
			n.Condition = map[string]diagnosis.Condition{"": diagnosis.Gone, "usable": diagnosis.DiskLeft, "locked": diagnosis.DiskLocked}[m.disk]
		case m.server == "off":
			n.Condition = diagnosis.Off
		case m.server != "running":
			n.Condition = diagnosis.Silent
		case m.booting:
			n.Condition = diagnosis.Starting
		case m.revision == 0:
			n.Condition = diagnosis.Empty
		case m.etcd == "serves" && quorum:
			n.Condition = diagnosis.Voting
		case m.etcd == "serves" || m.etcd == "cut off":
			n.Condition = diagnosis.Leaderless
		default:
			n.Condition = diagnosis.Stopped
		}
		answers := n.Condition == diagnosis.Voting || n.Condition == diagnosis.Leaderless
		n.Corrupt = w.alarm == "CORRUPT" && answers && (m.corrupt || !owned)
		s.Nodes[i] = n
	}
	if w.alarm == "NOSPACE" && quorum {
		s.Full = problem.Problem{What: "etcd is full", Advice: advice.Sayf("run `%s`", advice.Bastide("etcd", "defrag", advice.Env))}
	}
	return s
}

// status is the diagnosis that the command of that name prints.
func (w *world) status() problem.Problem {
	s := w.seen()
	if w.record().Cluster.ChoosesData() {
		s.Snapshots.Restoring = w.intent.String()
	}
	s.Snapshots.OfPoint = w.record().Cluster.KeepsWorkersOff()
	s.Snapshots.Listed = true
	if w.snapshots[0].revision > 0 {
		s.Snapshots.Newest = timeOf(w.snapshots[0].revision)
	}
	d := diagnosis.Of(s)
	if d.Cause == problem.None && w.intent != (store.Intent{}) {
		return status.UnfinishedRestores(w.record())[0]
	}
	return d
}

func timeOf(revision int64) time.Time {
	return time.Date(2026, 12, 24, 12, int(revision), 0, 0, time.UTC)
}

func (w world) record() restores.Record { return restores.FromStored(store.Restores{Intent: w.intent}) }
