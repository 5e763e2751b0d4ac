package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome/shell"
)

// Cause is what is the matter. Its text is in the JSON of status.
type Cause string

// The causes. With the first six, etcd has a leader.
const (
	Healthy      Cause = ""
	Divided      Cause = "etcd-divided"
	Corrupt      Cause = "etcd-corrupt"
	Full         Cause = "etcd-full"
	MemberBroken Cause = "member-broken"      // up cannot repair it
	MemberDown   Cause = "member-down"        // up can
	NodesDown    Cause = "nodes-down"         // nodes that may have data can be started
	NodesSilent  Cause = "nodes-silent"       // nodes that may have the newest data do not answer
	NoLeader     Cause = "no-leader"          // enough nodes run
	QuorumLost   Cause = "quorum-lost"        // too few have their data
	DisksLocked  Cause = "disks-locked"       // only disks have data, and no server can start from them yet
	Interrupted  Cause = "restore-unfinished" // a restore has begun, so nodes may be losing their data
	DataLost     Cause = "data-lost"          // none has, and there are snapshots
	NoCluster    Cause = "no-cluster-yet"     // none has, and there is no snapshot
)

// Diagnosis is what is the matter, and what helps.
type Diagnosis struct {
	Cause Cause
	What  string   // one sentence
	Nodes []string // those that it is about

	Command   string // the one to run
	Effect    string // what it does
	If        string // when that is not enough
	Otherwise string // the command for that case

	advice string // if the cluster layer has said it
}

// Advice is what to do, as a sentence.
func (d Diagnosis) Advice() string {
	if d.advice != "" || d.Command == "" {
		return d.advice
	}
	text := "run `" + d.Command + "`, which " + d.Effect
	if d.Otherwise != "" {
		text += "; if " + d.If + ", run `" + d.Otherwise + "`"
	}
	return text
}

// UpRefuses says that up must not begin: it would wait in vain, or start an empty cluster.
func (d Diagnosis) UpRefuses() bool {
	return slices.Contains([]Cause{Divided, Corrupt, NodesSilent, QuorumLost, DisksLocked, DataLost}, d.Cause)
}

// Of diagnoses a control plane.
func Of(s State) Diagnosis {
	switch corrupt := s.Corrupt(); {
	case s.Divided.Why != "":
		return s.Divided.diagnosis(Divided)
	case !s.Has(Voting, Silent, DiskLocked) && s.Snapshots.Restoring != "":
		return s.restore(Interrupted, s.In(Conditions...), "etcd has no quorum, and a restore runs or was interrupted", "goes on with "+s.Snapshots.Restoring)
	case !s.Has(Voting):
		return s.withoutLeader()
	case len(corrupt) > 0 && !s.Has(Silent):
		return s.restore(Corrupt, corrupt, "etcd takes no writes, because it found corrupt data on "+and(corrupt)+" (alarm CORRUPT)",
			"goes on with the data of another member, or with the newest snapshot")
	case len(corrupt) > 0:
		return s.silent("etcd found corrupt data on " + and(corrupt) + " (alarm CORRUPT), and ")
	case s.Full.Why != "" && s.Has(Silent, DiskLocked): // such a node holds up the cure
		d := s.withQuorum()
		d.What += "; " + s.Full.Why
		return d
	case s.Full.Why != "":
		return s.Full.diagnosis(Full)
	}
	return s.withQuorum()
}

func (r Remedy) diagnosis(cause Cause) Diagnosis {
	_, rest, _ := strings.Cut(r.Do, "`")
	command, _, _ := strings.Cut(rest, "`")
	return Diagnosis{Cause: cause, What: r.Why, Command: command, advice: r.Do}
}

// withQuorum repairs single members. The others have all data, so nothing can be lost.
func (s State) withQuorum() Diagnosis {
	const rest = "; etcd has its quorum"
	env := s.Env
	silent := s.In(Silent)
	locked := s.In(DiskLocked)
	replace := "bastide node replace " + env + " " + shell.Command(s.In(Silent, DiskLocked)...)
	switch down := []Condition{Starting, Empty, Off, DiskLeft, Gone}; {
	case len(silent) > 0:
		return Diagnosis{Cause: MemberBroken, Nodes: s.In(Silent, DiskLocked), What: s.describe(Silent, DiskLocked) + rest,
			Command: s.restart(silent), Effect: "restarts " + and(silent), If: "that does not help", Otherwise: replace}
	case len(locked) > 0:
		return Diagnosis{Cause: MemberBroken, Nodes: locked, What: s.describe(DiskLocked) + rest, Command: replace,
			Effect: "deletes that disk and creates the node again; to use the disk instead, " + s.node(locked[0]).Locked.Do}
	case s.Has(Stopped, Leaderless):
		n := s.node(s.In(Stopped, Leaderless)[0])
		return Diagnosis{Cause: MemberBroken, Nodes: s.In(Stopped, Leaderless), What: s.describe(Stopped, Leaderless) + rest,
			Command: n.Logs, Effect: "shows why", If: "it stays so", Otherwise: "bastide node reset " + env + " " + shell.Word(n.Name)}
	case s.Has(down...):
		return s.up(MemberDown, s.In(down...), s.describe(down...)+rest, "brings the control plane back to its size")
	}
	return Diagnosis{}
}

// withoutLeader first tries what deletes nothing.
func (s State) withoutLeader() Diagnosis {
	down, holders := []Condition{Starting, Off, DiskLeft}, []Condition{Leaderless, Stopped}
	usable := slices.Concat(down, holders)
	switch missing := []Condition{Gone, Empty, DiskLocked}; {
	// Until a member has shown itself, the cluster may be smaller than the file, or not exist yet.
	case s.Has(down...) && !s.Has(DiskLocked) && (!s.Has(holders...) || s.enough(append(usable, Silent)...)):
		return s.up(NodesDown, s.In(down...), "etcd has no quorum: "+s.describe(append(down, Gone)...), "starts the control plane with its data")
	case s.Has(Silent):
		return s.silent("etcd has no quorum: ")
	case s.enough(holders...) && !s.Has(down...):
		d := s.restore(NoLeader, s.In(holders...), "etcd has no quorum, although enough nodes run: "+s.describe(holders...), "")
		d.Command, d.Effect, d.If, d.Otherwise = s.node(d.Nodes[0]).Logs, "shows why", "it stays so", d.Command
		return d
	case s.Has(DiskLocked) && !s.Has(usable...):
		env := s.Env
		locked := s.In(DiskLocked)
		r := Remedy{"no control plane node can start: " + s.describe(DiskLocked), s.node(locked[0]).Locked.Do}
		r.Do += "; to go on without that data and keep the disks, run `bastide restore " + env + shell.ListFlag("--lost", locked) + "`"
		return r.diagnosis(DisksLocked)
	case s.Has(usable...):
		what := "etcd has lost its quorum, because the data of " + and(s.In(missing...)) + " is gone"
		if s.Has(DiskLocked) {
			what = "etcd has lost its quorum: " + s.describe(append(missing, down...)...)
		}
		return s.restore(QuorumLost, s.In(missing...), what, "goes on with the data that is left")
	case !s.Snapshots.Newest.IsZero():
		return s.restore(DataLost, s.In(missing...), "no control plane node has the cluster's data",
			"goes on with the snapshot of "+s.Snapshots.Newest.UTC().Format(time.DateTime)+" UTC")
	case !s.Snapshots.Listed:
		return s.up(NoCluster, s.In(missing...), "no control plane node has data of etcd", "creates the cluster, unless there are snapshots to restore")
	default:
		return s.up(NoCluster, s.In(missing...), "no control plane node has data of etcd, and there is no snapshot", "creates an empty cluster")
	}
}

func (s State) silent(because string) Diagnosis {
	env := s.Env
	silent := s.In(Silent)
	d := Diagnosis{Cause: NodesSilent, Nodes: silent, What: because + s.describe(Silent), Command: s.restart(silent), Effect: "restarts " + and(silent),
		If: "that does not help", Otherwise: "bastide restore " + env + shell.ListFlag("--lost", silent)}
	if !s.Has(Voting, Leaderless, Stopped, Starting, Empty) {
		d.What = "no control plane node answers, so the cause may be on the way there, such as admin.cidrs: " + s.describe(Silent)
	}
	return d
}

func (s State) up(cause Cause, nodes []string, what, effect string) Diagnosis {
	env := s.Env
	return Diagnosis{Cause: cause, Nodes: nodes, What: what, Command: "bastide up " + env, Effect: effect}
}

func (s State) restore(cause Cause, nodes []string, what, effect string) Diagnosis {
	env := s.Env
	return Diagnosis{Cause: cause, Nodes: nodes, What: what, Command: "bastide restore " + env, Effect: effect}
}

func (s State) restart(names []string) string {
	var commands []string
	for _, name := range names {
		commands = append(commands, s.node(name).Restart)
	}
	return strings.Join(commands, "; ")
}

func (s State) node(name string) Node {
	return s.Nodes[slices.IndexFunc(s.Nodes, func(n Node) bool { return n.Name == name })]
}

// phrases describe one node, and several.
var phrases = map[Condition][2]string{
	Leaderless: {"etcd on %s sees no leader", ""},
	Stopped:    {"etcd on %s does not answer", ""},
	Starting:   {"%s is starting", "%s are starting"},
	Empty:      {"%s has no data of etcd", "%s have no data of etcd"},
	Off:        {"%s is off", "%s are off"},
	Silent:     {"%s does not answer", "%s do not answer"},
	DiskLeft:   {"the server of %s is gone, and its disk is left", "the servers of %s are gone, and their disks are left"},
	DiskLocked: {"the server of %s is gone, and no other can start from its disk yet", "the servers of %s are gone, and no others can start from their disks yet"},
	Gone:       {"%s is gone with its disk", "%s are gone with their disks"},
}

func (s State) describe(conditions ...Condition) string {
	var parts []string
	for _, c := range conditions {
		if names, phrase := s.In(c), phrases[c]; len(names) > 0 {
			part := fmt.Sprintf(cmp.Or(phrase[min(1, len(names)-1)], phrase[0]), and(names))
			if why := s.node(names[0]).Locked.Why; why != "" {
				part += " (" + why + ")"
			}
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, "; ")
}

func and(names []string) string {
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}
