package problem

import "bastide/internal/outcome/advice"

// The control plane. The package talos/diagnosis tells these apart.
var (
	MemberDown = define(Entry{
		Name:     "member-down",
		Topic:    OfEtcd,
		Severity: Warning,
		Meaning: "A control plane node is powered off, deleted, without data or still starting. etcd still has its " +
			"quorum, but tolerates fewer failures.",
		Do: advice.Sayf("Run `%s`, which brings the control plane back to its full size.",
			advice.Up()),
	})

	MemberBroken = define(Entry{
		Name:     "member-broken",
		Topic:    OfEtcd,
		Severity: Warning,
		Meaning: "A control plane node or its etcd member does not respond, or the node's disk cannot be unlocked. `up` " +
			"cannot repair this. etcd still has its quorum.",
		Do: advice.Say("Restart the server or read the etcd log, as the message advises. If that does not help, run " +
			"the `bastide node replace` or `bastide node reset` command in the message."),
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
		Meaning:  "etcd has found corrupt data on a member, and rejects all writes.",
		Do: advice.Sayf("Run `%s`, which recovers etcd from another member's data or from the newest etcd snapshot.",
			advice.Bastide("restore", advice.Env)),
	})

	EtcdDivided = define(Entry{
		Name:     "etcd-divided",
		Topic:    OfEtcd,
		Severity: Critical,
		Meaning:  "The control plane nodes form more than one etcd cluster, each with its own data.",
		Do: advice.Say("Decide which data to keep, and run the matching commands in the message. " +
			"Until then, `up` refuses to run."),
	})

	NodesDown = define(Entry{
		Name:     "nodes-down",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning: "Too many control plane nodes are powered off or have lost their server, but their " +
			"disks might still hold the etcd data.",
		Do: advice.Sayf("Run `%s`, which starts the control plane with its data.",
			advice.Up()),
	})

	NodesSilent = define(Entry{
		Name:     "nodes-silent",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning:  "Control plane nodes that might hold the newest data do not respond, although their servers are running.",
		Do: advice.Sayf("If no node responds at all, first check `admin.cidrs`. Restart the servers with the command "+
			"in the message. If that does not help, run `%s`. If the disks are broken too, run `%s`.",
			advice.Bastide("node", "replace", advice.Env, "NODE", "--keep-disks"),
			advice.Bastide("restore", advice.Env, "--lost", "NODE")),
	})

	NoLeader = define(Entry{
		Name:     "no-leader",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning:  "Enough control plane nodes are running, but etcd does not elect a leader.",
		Do: advice.Sayf("Read the etcd log with the command in the message. If the problem persists, run `%s`.",
			advice.Bastide("restore", advice.Env)),
	})

	QuorumLost = define(Entry{
		Name:     "quorum-lost",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning:  "Too few control plane nodes still hold their etcd data to form a quorum.",
		Do: advice.Sayf("Run `%s`, which recovers etcd from the remaining data.",
			advice.Bastide("restore", advice.Env)),
	})

	DisksLocked = define(Entry{
		Name:     "disks-locked",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning:  "The control plane servers no longer exist, and new servers cannot boot from their encrypted disks yet.",
		Do: advice.Sayf("Unlock the disks as the message describes. To continue without their data, run `%s`.",
			advice.Bastide("restore", advice.Env, "--lost", "NODE")),
	})

	RestoreUnfinished = define(Entry{
		Name:     "restore-unfinished",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning:  "A restore is running, or was interrupted.",
		Do: advice.Sayf("If no restore is running, run `%s` again to continue the interrupted one.",
			advice.Bastide("restore", advice.Env)),
	})

	DataLost = define(Entry{
		Name:     "data-lost",
		Topic:    OfQuorum,
		Severity: Critical,
		Meaning:  "No control plane node holds the cluster's data, but etcd snapshots exist.",
		Do: advice.Sayf("Run `%s`, which restores the newest etcd snapshot.",
			advice.Bastide("restore", advice.Env)),
	})

	NoClusterYet = define(Entry{
		Name:     "no-cluster-yet",
		Topic:    OfQuorum,
		Severity: Warning,
		Meaning: "No control plane node holds any data, and bastide found no etcd snapshot. Usually this means that the " +
			"first `up` has not finished.",
		Do: advice.Sayf("Run `%s`, which creates an empty cluster.",
			advice.Up()),
	})
)
