package problem

import "bastide/internal/outcome/advice"

// The control plane. The package talos/diagnosis tells these apart.
var (
	MemberDown = define(Entry{
		Name:     "member-down",
		Topic:    OfEtcd,
		Severity: Warning,
		Meaning:  "A control plane node is off, gone, empty or still starting. etcd has its quorum, but less reserve.",
		Do: advice.Sayf("Run `%s`, which brings the control plane back to its size.",
			advice.Up()),
	})

	MemberBroken = define(Entry{
		Name:     "member-broken",
		Topic:    OfEtcd,
		Severity: Warning,
		Meaning: "A control plane node or its etcd does not answer, or its disk cannot be opened, and `up` cannot " +
			"repair that. etcd has its quorum.",
		Do: advice.Say("Restart the server or read etcd's log, as the message says. If that does not help, run the " +
			"`bastide node replace` or `bastide node reset` that it names."),
	})

	EtcdFull = define(Entry{
		Name:       "etcd-full",
		Topic:      OfEtcd,
		Severity:   Critical,
		OtherNames: []string{"full-etcd", "etcd-alarms"},
		Meaning:    "etcd has reached its quota, and Kubernetes refuses all writes. Pods keep running.",
		Do:         advice.Say("Defragment etcd or raise its quota: see [etcd is full](troubleshoot.md#etcd-is-full)."),
	})

	EtcdCorrupt = define(Entry{
		Name:     "etcd-corrupt",
		Topic:    OfEtcd,
		Severity: Critical,
		Meaning:  "etcd has found corrupt data on a member, and takes no writes.",
		Do: advice.Sayf("Run `%s`, which goes on with another member's data or with the newest snapshot of etcd.",
			advice.Bastide("restore", advice.Env)),
	})

	EtcdDivided = define(Entry{
		Name:     "etcd-divided",
		Topic:    OfEtcd,
		Severity: Critical,
		Meaning:  "The control plane nodes form more than one etcd cluster, each with its own data.",
		Do: advice.Say("Decide which data to keep, and follow the message, which names the commands. `up` refuses " +
			"until then."),
	})

	NodesDown = define(Entry{
		Name:     "nodes-down",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning: "Too many control plane nodes are off or have lost their server, but their disks may still have the " +
			"data.",
		Do: advice.Sayf("Run `%s`, which starts the control plane with its data.",
			advice.Up()),
	})

	NodesSilent = define(Entry{
		Name:     "nodes-silent",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning:  "Control plane nodes that may have the newest data do not answer, although their servers run.",
		Do: advice.Sayf("If no node answers, first check `admin.cidrs`. Restart the servers with the command of the "+
			"message. If that does not help, run `%s`.",
			advice.Bastide("restore", advice.Env, "--lost", "NODE")),
	})

	NoLeader = define(Entry{
		Name:     "no-leader",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning:  "Enough control plane nodes run, but etcd elects no leader.",
		Do: advice.Sayf("Read etcd's log with the command of the message. If it stays so, run `%s`.",
			advice.Bastide("restore", advice.Env)),
	})

	QuorumLost = define(Entry{
		Name:     "quorum-lost",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning:  "Too few control plane nodes still have their data.",
		Do: advice.Sayf("Run `%s`, which goes on with the data that is left.",
			advice.Bastide("restore", advice.Env)),
	})

	DisksLocked = define(Entry{
		Name:     "disks-locked",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning:  "The servers of the control plane are gone, and no new server can start from their encrypted disks yet.",
		Do: advice.Sayf("Follow the message to open the disks. To go on without their data, run `%s`.",
			advice.Bastide("restore", advice.Env, "--lost", "NODE")),
	})

	RestoreUnfinished = define(Entry{
		Name:     "restore-unfinished",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning:  "A restore is running, or was interrupted.",
		Do: advice.Sayf("If no restore is running, run `%s` again, which continues it.",
			advice.Bastide("restore", advice.Env)),
	})

	DataLost = define(Entry{
		Name:     "data-lost",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning:  "No control plane node has the cluster's data, but there are snapshots of etcd.",
		Do: advice.Sayf("Run `%s`, which goes on with the newest snapshot of etcd.",
			advice.Bastide("restore", advice.Env)),
	})

	NoClusterYet = define(Entry{
		Name:     "no-cluster-yet",
		Topic:    OfQuorum,
		Severity: Warning,
		Meaning: "No control plane node has data, and bastide found no snapshot of etcd. Usually the first `up` " +
			"has not finished.",
		Do: advice.Sayf("Run `%s`, which creates an empty cluster.",
			advice.Up()),
	})
)
