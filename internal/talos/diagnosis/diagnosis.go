package diagnosis

import (
	"errors"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// Subject is what has each problem that this package finds.
const Subject = "the control plane"

// UpRefuses reports whether up must not begin with this cause: it would wait in vain, or start an empty cluster.
func UpRefuses(cause problem.Cause) bool {
	return slices.Contains([]problem.Cause{
		problem.EtcdDivided, problem.EtcdCorrupt, problem.NodesSilent, problem.QuorumLost, problem.DisksLocked,
		problem.DataLost,
	}, cause)
}

// Of diagnoses a control plane. The cause is problem.None if it is healthy.
func Of(s State) problem.Problem {
	corrupt := s.Corrupt()
	switch {
	case s.Divided.What != "":
		return found(problem.EtcdDivided, nil, s.Divided.What, s.Divided.Advice)
	case s.Unread != "":
		return problem.Gap{Name: "etcd", Err: errors.New(s.Unread + "; Kubernetes works, so etcd has a quorum")}.Problem()
	case !s.Has(Voting, Silent, DiskLocked) && s.Snapshots.Restoring != "":
		return found(problem.RestoreUnfinished, s.In(Conditions...),
			"etcd has no quorum, and a restore is running or was interrupted",
			advice.Run(restore().With("--continue"), "continues with "+s.Snapshots.Restoring))
	case !s.Has(Silent, DiskLocked) && s.Snapshots.OfPoint:
		return found(problem.RestoreUnfinished, nil, "a restore that stops your applications is running or was interrupted",
			advice.Run(restore().With("--continue"), "continues with "+s.Snapshots.Restoring).
				And(advice.Sayf("to keep the present data instead, run `%s`", advice.Up())))
	case len(s.Foreign) > 0:
		return s.foreign()
	case !s.Has(Voting):
		return s.withoutLeader()
	case len(corrupt) > 0 && !s.Has(Silent):
		what := "etcd takes no writes, because it found corrupt data on " + and(corrupt) + " (alarm CORRUPT)"
		return found(problem.EtcdCorrupt, corrupt, what,
			advice.Run(restore(), "continues with the data of another member, or with the newest snapshot"))
	case len(corrupt) > 0:
		return s.silent("etcd found corrupt data on " + and(corrupt) + " (alarm CORRUPT), and ")
	case s.Full.What != "" && s.Has(Silent, DiskLocked): // etcd cannot be freed until such a node is repaired
		p := s.withQuorum()
		p.What += "; " + s.Full.What
		return p
	case s.Full.What != "":
		return found(problem.EtcdFull, nil, s.Full.What, s.Full.Advice)
	}
	return s.withQuorum()
}

// foreign diagnoses nodes that do not match the secrets bundle. They may well be healthy, so it advises no repair.
func (s State) foreign() problem.Problem {
	cause := problem.NodesSilent
	if s.Has(Voting) {
		cause = problem.MemberBroken
	}

	return found(cause, s.Foreign, "the secrets bundle does not match the certificate authority of "+and(s.Foreign),
		advice.Say("run `git pull`, because an admin may have rotated the secrets, and check that you named the "+
			"right environment"))
}

// withQuorum diagnoses single members. The others have all data, so no repair can lose any.
func (s State) withQuorum() problem.Problem {
	const rest = "; etcd has its quorum"
	silent := s.In(Silent)
	locked := s.In(DiskLocked)
	replace := advice.Bastide("node", "replace", advice.Env).With(s.In(Silent, DiskLocked)...)
	down := []Condition{Starting, Empty, Off, DiskLeft, Gone}
	switch {
	case len(silent) > 0:
		return found(problem.MemberBroken, s.In(Silent, DiskLocked), s.describe(Silent, DiskLocked)+rest,
			s.restartOr(silent, replace))
	case len(locked) > 0:
		do := advice.Run(replace, "deletes that disk and creates the node again; to use the disk instead, "+
			s.node(locked[0]).Locked.Advice.Text)
		return found(problem.MemberBroken, locked, s.describe(DiskLocked)+rest, do)
	case s.Has(Stopped, Leaderless):
		broken := s.In(Stopped, Leaderless)
		return found(problem.MemberBroken, broken, s.describe(Stopped, Leaderless)+rest,
			s.readLogOr(broken[0], advice.Bastide("node", "reset", advice.Env, broken[0])))
	case s.Has(down...):
		return found(problem.MemberDown, s.In(down...), s.describe(down...)+rest,
			advice.Run(advice.Up(), "brings the control plane back to its size"))
	}
	return problem.Problem{}
}

// withoutLeader diagnoses a cluster whose etcd does not work. It first advises what deletes nothing.
func (s State) withoutLeader() problem.Problem {
	down := []Condition{Starting, Off, DiskLeft}
	running := []Condition{Leaderless, Stopped}
	usable := slices.Concat(down, running)
	missing := []Condition{Gone, Empty, DiskLocked}
	switch {
	// Until a member has shown itself, the cluster may be smaller than the file, or not exist yet.
	case s.Has(down...) && !s.Has(DiskLocked) && (!s.Has(running...) || s.enough(append(usable, Silent)...)):
		return found(problem.NodesDown, s.In(down...), "etcd has no quorum: "+s.describe(append(down, Gone)...),
			advice.Run(advice.Up(), "starts the control plane with its data"))
	case s.Has(Silent):
		return s.silent("etcd has no quorum: ")
	case s.enough(running...) && !s.Has(down...):
		nodes := s.In(running...)
		return found(problem.NoLeader, nodes, "etcd has no quorum, although enough nodes run: "+s.describe(running...),
			s.readLogOr(nodes[0], restore()))
	case s.Has(DiskLocked) && !s.Has(usable...):
		locked := s.In(DiskLocked)
		giveUp := advice.Sayf("to go on without that data and keep the disks, run `%s`", restore(locked...))
		return found(problem.DisksLocked, nil, "no control plane node can start: "+s.describe(DiskLocked),
			s.node(locked[0]).Locked.Advice.And(giveUp))
	case s.Has(usable...):
		what := "etcd has lost its quorum, because the data of " + and(s.In(missing...)) + " is gone"
		if s.Has(DiskLocked) {
			what = "etcd has lost its quorum: " + s.describe(append(missing, down...)...)
		}
		return found(problem.QuorumLost, s.In(missing...), what,
			advice.Run(restore(), "continues with the data that is left"))
	}
	return s.withoutData(s.In(missing...))
}

// withoutData diagnoses a control plane of which no node has data. Only a snapshot tells a loss from a new cluster.
func (s State) withoutData(nodes []string) problem.Problem {
	switch {
	case !s.Snapshots.Newest.IsZero():
		taken := outcome.Time(s.Snapshots.Newest)
		return found(problem.DataLost, nodes, "no control plane node has the cluster's data",
			advice.Run(restore(), "continues with the snapshot of "+taken))
	case s.Snapshots.File != "":
		return found(problem.DataLost, nodes, "the cluster was destroyed, and its volumes were kept",
			advice.Run(restore().With("--file", s.Snapshots.File), "brings it back with them"))
	case !s.Snapshots.Listed:
		return found(problem.NoClusterYet, nodes, "no control plane node has data of etcd",
			advice.Run(advice.Up(), "creates the cluster, unless there are snapshots to restore"))
	}
	return found(problem.NoClusterYet, nodes, "no control plane node has data of etcd, and there is no snapshot",
		advice.Run(advice.Up(), "creates an empty cluster"))
}

// silent is the problem of nodes that may have the newest data, and do not answer. Its sentence begins with because.
func (s State) silent(because string) problem.Problem {
	if !s.Has(Voting, Leaderless, Stopped, Starting, Empty) {
		because = "no control plane node answers, so the cause may be on the way there, such as " + s.gate() + ": "
	}
	if s.Snapshots.Restoring != "" {
		because = "a restore has not finished, and restarts nodes, so first wait some minutes and run it again: "
	}
	silent := s.In(Silent)
	newServers := advice.Bastide("node", "replace", advice.Env).With(silent...).With("--keep-disks")
	do := s.restartOr(silent, newServers).
		And(advice.Sayf("if the disks are broken too, give up their data with `%s`", restore(silent...)))
	if s.MayBeShutOut && s.Snapshots.Restoring == "" {
		do = s.admitFirst().And(advice.Sayf("if your address is right, then %s", do))
	}
	return found(problem.NodesSilent, silent, because+s.describe(Silent), do)
}

// admitFirst is the advice for the likeliest cause of a silent cluster, which also harms nothing.
func (s State) admitFirst() advice.Advice {
	if s.AdmitsCaller {
		return advice.Say("first check that --caller-address or admin.addressUrl gives the address that you have now")
	}
	return advice.Sayf("if your address has changed, add it to admin.cidrs and run `%s`", advice.Up())
}

// gate names the setting that decides whether the caller reaches the nodes.
func (s State) gate() string {
	if s.AdmitsCaller {
		return "a wrong --caller-address or admin.addressUrl"
	}
	return "admin.cidrs"
}

func found(cause problem.Cause, nodes []string, what string, do advice.Advice) problem.Problem {
	return problem.Problem{Cause: cause, Subject: Subject, Nodes: nodes, What: what, Advice: do}
}

// restore is the command that brings etcd back, without the nodes that are given as lost.
func restore(lost ...string) advice.Command {
	return advice.Bastide("restore", advice.Env).WithList("--lost", lost)
}

// restartOr advises restarting the servers of some nodes, and a harder cure after that.
func (s State) restartOr(nodes []string, otherwise advice.Command) advice.Advice {
	if len(nodes) > 1 && len(nodes) == len(s.Nodes) { // etcd may be working, unseen
		do := RestartUnlessBooting(s.node(nodes[0]).Restart, nodes[0])
		for _, name := range nodes[1:] {
			do = do.And(advice.Sayf("five minutes later, if %s is still silent, run `%s`", name, s.node(name).Restart))
		}
		return do.And(advice.Sayf("if that does not help, run `%s`", otherwise))
	}

	var restarts []advice.Command
	for _, name := range nodes {
		restarts = append(restarts, s.node(name).Restart)
	}
	return RestartUnlessBooting(advice.Sequence(restarts...), and(nodes)).
		And(advice.Sayf("if that does not help, run `%s`", otherwise))
}

// RestartUnlessBooting advises restarting silent servers. One that boots is silent too, and a restart could interrupt
// its upgrade.
func RestartUnlessBooting(restart advice.Command, whom string) advice.Advice {
	return advice.Sayf("if a reboot or an upgrade has just begun, wait five minutes; otherwise %s",
		advice.Run(restart, "restarts "+whom))
}

// readLogOr advises reading the log of a node's etcd, and a cure after that.
func (s State) readLogOr(node string, otherwise advice.Command) advice.Advice {
	return advice.Run(s.node(node).Logs, "shows why").And(advice.Sayf("if it stays so, run `%s`", otherwise))
}
