package problem

import "bastide/internal/outcome/advice"

// Why maintain does not repair a worker.
var (
	RepairCannotSee = define(Entry{
		Name:     "repair-cannot-see",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning: "The worker itself might not be at fault: the network, etcd or an API is failing too, or the worker is " +
			"the only node in its zone.",
		Do: advice.Sayf("Run `%s`, and fix the first problem that it lists. If the worker is the only node in a "+
			"healthy zone, restart its server.",
			advice.Bastide("status", advice.Env)),
	})

	RepairSeveralSick = define(Entry{
		Name:     "repair-several-sick",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "Other nodes are unhealthy too, so the failures might have a common cause.",
		Do: advice.Sayf("Run `%s`, and fix the first problem that it lists.",
			advice.Bastide("status", advice.Env)),
	})

	RepairNotDead = define(Entry{
		Name:     "repair-not-dead",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "The worker is not Ready, but its Talos API still responds or its kubelet still reports its status.",
		Do:       advice.Say("Inspect the node, or reboot it with the command in the message."),
	})

	RepairLeftAlone = define(Entry{
		Name:     "repair-left-alone",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning: "A person might be working on the worker: it is frozen, cordoned, protected at Scaleway, powered off or " +
			"deleted, or an interrupted run was changing it.",
		Do: advice.Sayf("Return the worker to its normal state, or run the command in the message. If the server is "+
			"powered off or deleted, `%s` starts or recreates it.",
			advice.Up()),
	})

	RepairNoNode = define(Entry{
		Name:     "repair-no-node",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning: "The worker does not respond, and Kubernetes has no status for it, so `maintain` cannot tell how long " +
			"it has been down. Its Node object may have been deleted.",
		Do: advice.Sayf("Restart the worker's server. If that does not help, run `%s`.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	RepairRebootFailed = define(Entry{
		Name:     "repair-reboot-failed",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "The worker is still down after a reboot, and the file does not set `replaceAfter`.",
		Do: advice.Sayf("Run `%s`.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	RepairReleased = define(Entry{
		Name:     "repair-released",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning: "The worker was still down after a reboot. `maintain` powered it off, so that its pods could start on " +
			"other workers with their volumes. It deleted nothing.",
		Do: advice.Sayf("Run `%s`. To try the old server again, run `%s`.",
			advice.Bastide("node", "replace", advice.Env, "NODE"), advice.Up()),
	})

	RepairVolumesHeld = define(Entry{
		Name:     "repair-volumes-held",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning: "Pods are waiting for the volumes of a dead worker. `maintain` has not freed them, for the reason in " +
			"the message.",
		Do: advice.Sayf("Run `%s`, which shows how to free the volumes yourself, or to replace the worker.",
			advice.Bastide("status", advice.Env)),
	})

	RepairMetal = define(Entry{
		Name:     "repair-metal",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning: "An Elastic Metal server is still down after a reboot. `maintain` does not replace it, because that " +
			"would order another server at your expense.",
		Do: advice.Sayf("Look at the server in Scaleway's console, or run `%s`.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	RepairLocalData = define(Entry{
		Name:     "repair-local-data",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "Replacing the worker would delete the local data that the message lists.",
		Do: advice.Sayf("If you can afford to lose that data, run `%s`, or set `maintenance.repair.deleteLocalData`.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	RepairFileDiffers = define(Entry{
		Name:     "repair-file-differs",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning: "The file contains a change that has not been applied yet, and a replacement node " +
			"would receive that change.",
		Do: advice.Sayf("Review the change with `%s`. If the file is correct, run the `node replace` "+
			"or `up` command in the message.",
			advice.Bastide("plan", advice.Env)),
	})

	RepairRepeated = define(Entry{
		Name:     "repair-repeated",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "The worker is down again, less than seven days after its last replacement began.",
		Do: advice.Sayf("Find out why the worker keeps failing, and then run `%s`.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	RepairObstacle = define(Entry{
		Name:     "repair-obstacle",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "`maintain` was about to replace the worker, but one of the checks before a replacement failed.",
		Do:       advice.Say("Read the reason in the message, and follow its advice."),
	})

	RepairFlapping = define(Entry{
		Name:     "repair-flapping",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "`maintain` has rebooted the same server three times within a week.",
		Do: advice.Sayf("Find out why the server keeps failing, or replace it with `%s`. The alert also clears after "+
			"a week without a reboot.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})
)
