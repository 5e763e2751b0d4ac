// Package diagnosis says what is the matter with a control plane, and which command helps. It is a pure
// function of what can be seen. Every command takes its advice from here, so no two can disagree.
package diagnosis

import (
	"slices"
	"time"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// State is what can be seen of a control plane.
type State struct {
	Nodes     []Node
	Snapshots Snapshots
	Returned  bool // etcd had no leader when the reading began, and got one while that waited
	// Unread is why no member could be read, although etcd has a quorum. The nodes' conditions then mean nothing.
	Unread string
	// Divided is set if the nodes have several clusters, and Full during the alarm NOSPACE. What helps then
	// depends on sizes and addresses, so the cluster layer says it.
	Divided, Full problem.Problem
	// Foreign lists the silent nodes whose certificate authority is not the one in the secrets bundle.
	Foreign []string
	// AdmitsCaller is admin.admitCaller. Only the words of a diagnosis depend on it.
	AdmitsCaller bool
	// MayBeShutOut says that all servers run, that none answers, and that no bastion has shown that the way is open.
	MayBeShutOut bool
}

// Snapshots is what the bucket has. Only the words of a diagnosis depend on it, unless no node has data.
type Snapshots struct {
	Listed    bool
	Newest    time.Time // of the one that restore would take; zero if there is none
	Restoring string    // the data of a restore that has not finished; empty if there is none
	File      string    // the last snapshot of destroy in the environment, if the volumes of that cluster were kept
	OfPoint   bool      // that restore stops the workers, and replaces volumes and databases
}

// Node is one control plane node.
type Node struct {
	Name      string
	Condition Condition
	Locked    problem.Problem // why no server can start from its disk, and what lets one
	Leader    bool
	Corrupt   bool           // etcd has raised that alarm for its member
	Restart   advice.Command // the command that restarts its server; empty without one
	Logs      advice.Command // the command that shows the log of its etcd
}

// Condition is what can be seen of a node's server, disk, Talos and etcd.
type Condition string

// The conditions. An encrypted disk counts as left if the ID of its old server is known.
const (
	Voting     Condition = "voting"      // its member sees a leader
	Leaderless Condition = "leaderless"  // its member answers, and sees none
	Stopped    Condition = "stopped"     // its member does not answer, although it has data or has tried to start
	Starting   Condition = "starting"    // Talos answers, and cannot tell yet whether there is data
	Empty      Condition = "empty"       // it has no data of its own: it is new, was reset, or joins a leader
	Off        Condition = "off"         // its server is off, or not in the network
	Silent     Condition = "silent"      // its server runs, and Talos does not answer
	DiskLeft   Condition = "disk left"   // its server is gone, and a new one can start from its disk
	DiskLocked Condition = "disk locked" // its server is gone, and none can start from its disk as it is
	Gone       Condition = "gone"        // with its disk
)

// Conditions are all that the diagnosis tells apart.
var Conditions = []Condition{Voting, Leaderless, Stopped, Starting, Empty, Off, Silent, DiskLeft, DiskLocked, Gone}

func (s State) node(name string) Node {
	return s.Nodes[slices.IndexFunc(s.Nodes, func(n Node) bool { return n.Name == name })]
}

// In names the nodes that are in one of these conditions.
func (s State) In(conditions ...Condition) (names []string) {
	for _, n := range s.Nodes {
		if slices.Contains(conditions, n.Condition) {
			names = append(names, n.Name)
		}
	}
	return names
}

// Has says whether a node is in one of these conditions.
func (s State) Has(conditions ...Condition) bool {
	return slices.ContainsFunc(s.Nodes, func(n Node) bool { return slices.Contains(conditions, n.Condition) })
}

// Corrupt names the nodes with that alarm.
func (s State) Corrupt() (names []string) {
	for _, n := range s.Nodes {
		if n.Corrupt {
			names = append(names, n.Name)
		}
	}
	return names
}

// Works says that etcd has a leader and no corrupt member. A full etcd works: its data is good.
func (s State) Works() bool { return s.Has(Voting) && len(s.Corrupt()) == 0 }

// enough says whether the nodes in these conditions would be a quorum.
func (s State) enough(conditions ...Condition) bool { return len(s.In(conditions...)) > len(s.Nodes)/2 }

// Data is the database of a member, or a snapshot.
type Data struct {
	Revision int64
	Written  time.Time // of its last change
	Cluster  string    // tells a cluster from an earlier one of the same name; empty if it does not say
}

// NewerThan compares revisions. Those of different clusters say nothing, so there the time decides.
func (d Data) NewerThan(other Data) bool {
	if d.Cluster != other.Cluster {
		return d.Written.After(other.Written)
	}
	return d.Revision > other.Revision
}
