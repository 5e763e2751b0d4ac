package problem

import "bastide/internal/outcome/advice"

// What the applications in the cluster depend on.
var (
	NoWorker = define(Entry{
		Name:     "no-worker",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "The estate has workers, but none can take pods: each is down, not ready, short of a resource or " +
			"cordoned. No control plane node takes pods in their place.",
		Do: advice.Sayf("Solve the problems of the workers, which `%s` lists. For a cordoned worker, run `%s`.",
			advice.Bastide("status", advice.Env),
			advice.Kubectl("uncordon", "NODE")),
	})

	DNSDown = define(Entry{
		Name:     "dns-down",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning:  "Pods cannot resolve names, because the Service `kube-dns` in `kube-system` has no ready pod, or is gone.",
		Do:       advice.Say("Run the command of the message, which starts CoreDNS or shows why it does not run."),
	})

	HostUnserved = define(Entry{
		Name:     "host-unserved",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "Visitors do not get a host. For example, its application answers with an error or has lost its route or " +
			"its last ready pod, the order of its certificate has failed, or the load balancer has no working server.",
		Do: advice.Say("Follow the message, which names the reason. See [HTTPS](https.md)."),
	})

	PathOpen = define(Entry{
		Name:     "path-open",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "An Ingress asks for a login or an address list, but the edge does not serve it, " +
			"and another route of the host serves its path without that.",
		Do: advice.Say("Follow the message. See [closed paths](https.md#closed-paths)."),
	})

	LoadBalancerDeleted = define(Entry{
		Name:     "load-balancer-deleted",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning:  "A Service gets no traffic, because its load balancer was deleted at Scaleway.",
		Do: advice.Say("Run the command of the message, which makes the cloud controller create another, if possible " +
			"at the old address."),
	})

	VolumeDeleted = define(Entry{
		Name:     "volume-deleted",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning:  "A PersistentVolume has lost its data, because its volume was deleted at Scaleway or is in a lost zone.",
		Do: advice.Say("Run the command of the message. If a restore point or an off-site copy has the data, " +
			"that command [brings it back](restore.md#status-reports-lost-data)."),
	})

	WorkloadUnplaced = define(Entry{
		Name:     "workload-unplaced",
		Topic:    OfWorkloads,
		Severity: Warning,
		Meaning: "bastide has drained a node, and [no node takes some of the evicted pods](node-changes.md#pods-that-" +
			"fit-nowhere). The message has the scheduler's reason.",
		Do: advice.Sayf("Add a suitable node to the file and run `%s`, or scale the workload down.", advice.Up()),
	})

	ControllerFailing = define(Entry{
		Name:     "controller-failing",
		Topic:    OfWorkloads,
		Severity: Warning,
		Meaning: "A built-in controller has failed at one object for five minutes: the storage driver at a volume, the " +
			"cloud controller at a load balancer, or the approver at a kubelet's certificate.",
		Do: advice.Say("Follow the message, which has the controller's own error. It tries again by itself."),
	})

	VolumeStuck = define(Entry{
		Name:     "volume-stuck",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "A pod cannot start, because its volume is attached to another server, or the storage driver fails to " +
			"attach it. Its data is not lost.",
		Do: advice.Say("Follow the message. Detach a volume only when no pod on that server uses it."),
	})

	ClaimLost = define(Entry{
		Name:     "claim-lost",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "A workload or the file wants a claim that is gone, or that has come back without its data. " +
			"A retained volume, a restore point or an off-site copy has that data.",
		Do: advice.Say("Run one of the two commands of the message, to " +
			"[restore the data or let it go](restore.md#status-reports-lost-data)."),
	})

	ClaimTerminating = define(Entry{
		Name:     "claim-terminating",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "A claim was deleted while a pod uses it. It goes when that pod ends, and so does its volume, " +
			"unless that is retained or the file has `addons.storage.keepDeleted`.",
		Do: advice.Say("Run the commands of the message, which " +
			"[save the volume and the claim](volumes.md#save-a-claim-that-was-deleted-by-mistake). " +
			"If you meant to delete the data, stop the pod."),
	})

	ClaimFull = define(Entry{
		Name:     "claim-full",
		Topic:    OfWorkloads,
		Severity: Warning,
		Meaning:  "The volume of a claim has at most a tenth of its space left.",
		Do:       advice.Say("Delete files, or [grow the claim](volumes.md#a-claim-is-nearly-full)."),
	})

	ClaimInodes = define(Entry{
		Name:     "claim-inodes",
		Topic:    OfWorkloads,
		Severity: Warning,
		Meaning:  "The volume of a claim has at most a tenth of its inodes left. Each file needs one.",
		Do:       advice.Say("Delete files, or [grow the claim](volumes.md#a-claim-is-nearly-full)."),
	})

	DatabaseLost = define(Entry{
		Name:     "database-lost",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "A managed database of the file is gone, or has come back without its data. " +
			"A restore point or an off-site copy has that data.",
		Do: advice.Say("Run the commands of the message, to " +
			"[restore the data or let it go](restore.md#status-reports-lost-data)."),
	})

	SnapshotDeleted = define(Entry{
		Name:     "snapshot-deleted",
		Topic:    OfWorkloads,
		Severity: Warning,
		Meaning:  "A VolumeSnapshot cannot be restored, because its snapshot was deleted at Scaleway.",
		Do:       advice.Say("Delete the VolumeSnapshot. The command of the message shows its name."),
	})
)
