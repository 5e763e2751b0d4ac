package problem

import "bastide/internal/outcome/advice"

// What the applications in the cluster depend on.
var (
	NoWorker = define(Entry{
		Name:     "no-worker",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "None of the estate's workers can accept pods: each is down, not ready, low on a resource or cordoned. " +
			"No control plane node accepts pods either.",
		Do: advice.Sayf("Fix the worker problems that `%s` lists. For a cordoned worker, run `%s`.",
			advice.Bastide("status", advice.Env),
			advice.Kubectl("uncordon", "NODE")),
	})

	DNSDown = define(Entry{
		Name:     "dns-down",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "Pods cannot resolve names, because the Service `kube-dns` in `kube-system` is missing or " +
			"has no ready pod.",
		Do: advice.Say("Run the command in the message, which starts CoreDNS or shows why it does not run."),
	})

	HostUnserved = define(Entry{
		Name:     "host-unserved",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "A host is unavailable to visitors. For example, its application returns errors, has no route or has no " +
			"ready pod; its certificate could not be issued; or the load balancer has no healthy backend server.",
		Do: advice.Say("Read the reason in the message, and follow its advice. See [HTTPS](https.md)."),
	})

	PathOpen = define(Entry{
		Name:     "path-open",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "An Ingress requires a login or an IP allowlist, but the edge, bastide's HTTPS proxy, does not " +
			"serve that Ingress. Another route for the same host serves its path without that protection.",
		Do: advice.Say("Follow the advice in the message. See [closed paths](https.md#closed-paths)."),
	})

	LoadBalancerDeleted = define(Entry{
		Name:     "load-balancer-deleted",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "A Service gets no traffic, because its load balancer was deleted at Scaleway, or another one has " +
			"its address.",
		Do: advice.Say("Run the command in the message. It gives the Service a load balancer, " +
			"with the old address if possible."),
	})

	VolumeDeleted = define(Entry{
		Name:     "volume-deleted",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "A PersistentVolume has lost its data, because its volume was deleted at Scaleway or is in a lost zone, " +
			"or because [the disk of a local volume is gone](volumes.md#if-the-disk-is-gone).",
		Do: advice.Say("Run the command in the message. If a restore point or an off-site copy contains the data, " +
			"that command [restores it](restore.md#status-reports-lost-data)."),
	})

	WorkloadUnplaced = define(Entry{
		Name:     "workload-unplaced",
		Topic:    OfWorkloads,
		Severity: Warning,
		Meaning: "bastide has drained a node, and [some of the evicted pods cannot be " +
			"scheduled](node-changes.md#pods-that-fit-nowhere). The message includes the scheduler's reason.",
		Do: advice.Sayf("Add a suitable node to the file and run `%s`, or scale the workload down.", advice.Up()),
	})

	ControllerFailing = define(Entry{
		Name:     "controller-failing",
		Topic:    OfWorkloads,
		Severity: Warning,
		Meaning: "For five minutes, a built-in controller has been failing on the same object: the storage driver on a " +
			"volume, the cloud controller on a load balancer, or the certificate approver on a kubelet certificate.",
		Do: advice.Say("Follow the advice in the message, which includes the controller's own error. The controller " +
			"retries automatically."),
	})

	VolumeStuck = define(Entry{
		Name:     "volume-stuck",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "A pod cannot start, because its volume is attached to another server, or the storage driver fails to " +
			"attach it. Its data is not lost.",
		Do: advice.Say("Follow the advice in the message. Detach a volume only when no pod on that server uses it."),
	})

	ClaimLost = define(Entry{
		Name:     "claim-lost",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "A workload or the file refers to a claim that no longer exists, or that was recreated without its " +
			"data. A retained volume, a restore point or an off-site copy still contains the data.",
		Do: advice.Say("Run one of the two commands in the message, to [restore the data or accept the " +
			"loss](restore.md#status-reports-lost-data)."),
	})

	ClaimTerminating = define(Entry{
		Name:     "claim-terminating",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "A claim was deleted while a pod still uses it, and will disappear when that pod ends. Its volume is " +
			"then deleted too if `addons.storage.keepDeleted` is `never`, unless it is retained.",
		Do: advice.Say("Run the commands in the message, which [save the volume and the " +
			"claim](volumes.md#save-a-claim-that-was-deleted-by-mistake). If you meant to delete the data, stop the pod."),
	})

	ClaimFull = define(Entry{
		Name:     "claim-full",
		Topic:    OfWorkloads,
		Severity: Warning,
		Meaning:  "A claim's volume has 10 % or less of its space left.",
		Do:       advice.Say("Delete files, or [expand the claim](volumes.md#a-claim-is-nearly-full)."),
	})

	ClaimInodes = define(Entry{
		Name:     "claim-inodes",
		Topic:    OfWorkloads,
		Severity: Warning,
		Meaning:  "A claim's volume has 10 % or less of its inodes left. Each file needs one inode.",
		Do:       advice.Say("Delete files, or [expand the claim](volumes.md#a-claim-is-nearly-full)."),
	})

	DatabaseLost = define(Entry{
		Name:     "database-lost",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "A managed database in the file no longer exists, or was recreated without its data. A restore point or " +
			"an off-site copy still contains the data.",
		Do: advice.Say("Run the commands in the message, to [restore the data or accept the " +
			"loss](restore.md#status-reports-lost-data)."),
	})

	DatabaseParked = define(Entry{
		Name:     "database-parked",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning:  "No client can reach the managed database, because an upgrade of its engine is unfinished.",
		Do: advice.Say("Unless a run is at work, run `up`, which [finishes or undoes the " +
			"upgrade](database.md#upgrade-postgresql)."),
	})

	DatabaseFenced = define(Entry{
		Name:     "database-fenced",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "A CloudNativePG database is down, because a restore has given it older data than its WAL archive " +
			"contains. If it started, it would overwrite that archive.",
		Do: advice.Say("Follow the advice in the message, to [give it a new archive and start " +
			"it](restore.md#a-database-with-a-wal-archive)."),
	})

	SnapshotDeleted = define(Entry{
		Name:     "snapshot-deleted",
		Topic:    OfWorkloads,
		Severity: Warning,
		Meaning:  "A VolumeSnapshot cannot be restored, because its snapshot was deleted at Scaleway.",
		Do:       advice.Say("Delete the VolumeSnapshot. The command in the message shows its name."),
	})
)
