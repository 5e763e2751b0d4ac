package problem

import "bastide/internal/outcome/advice"

// Why maintain does not repair a worker.
var (
	RepairCannotSee = define(Entry{
		Name:     "repair-cannot-see",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning: "The fault may not be the worker's own: the network, etcd or an API fails too, or the worker is the " +
			"only node in its zone.",
		Do: advice.Sayf("Run `%s`, and solve its first problem. If the worker is alone in a zone that works, restart "+
			"its server.",
			advice.Bastide("status", advice.Env)),
	})

	RepairSeveralSick = define(Entry{
		Name:     "repair-several-sick",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "Other nodes are unhealthy too, so they may have one cause.",
		Do: advice.Sayf("Run `%s`, and solve its first problem.",
			advice.Bastide("status", advice.Env)),
	})

	RepairNotDead = define(Entry{
		Name:     "repair-not-dead",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "The worker is not Ready, but its Talos API still answers or its kubelet still reports.",
		Do:       advice.Say("Look at the node, or reboot it with the command of the message."),
	})

	RepairLeftAlone = define(Entry{
		Name:     "repair-left-alone",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning: "A person may be working on the worker: it is frozen, cordoned, protected at Scaleway, off or deleted, " +
			"or an interrupted run was changing it.",
		Do: advice.Sayf("End that state, or run the command of the message. `%s` starts or creates a server.",
			advice.Up()),
	})

	RepairNoNode = define(Entry{
		Name:     "repair-no-node",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning: "The worker does not answer, and Kubernetes has no report of it, so nothing says since when it is " +
			"dead. Its Node may have been deleted.",
		Do: advice.Sayf("Restart its server. If that does not help, run `%s`.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	RepairRebootFailed = define(Entry{
		Name:     "repair-reboot-failed",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "The worker is still dead after a reboot, and the file has no `replaceAfter`.",
		Do: advice.Sayf("Run `%s`.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	RepairMetal = define(Entry{
		Name:     "repair-metal",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning: "A server of Elastic Metal is still dead after a reboot. A replacement would order and pay for another " +
			"server.",
		Do: advice.Sayf("Look at the server in Scaleway's console, or run `%s`.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	RepairLocalData = define(Entry{
		Name:     "repair-local-data",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "A replacement would delete the local data that the message lists.",
		Do: advice.Sayf("If that data may go, run `%s`, or set `maintenance.repair.deleteLocalData`.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	RepairFileDiffers = define(Entry{
		Name:     "repair-file-differs",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "A new node would get a change of the file that nobody has applied yet.",
		Do: advice.Sayf("Read `%s`. If the file is right, run the `node replace` or `up` of the message.",
			advice.Bastide("plan", advice.Env)),
	})

	RepairRepeated = define(Entry{
		Name:     "repair-repeated",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "The worker is dead again, less than seven days after its last replacement began.",
		Do: advice.Sayf("Find out why it dies, then run `%s`.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	RepairObstacle = define(Entry{
		Name:     "repair-obstacle",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "`maintain` wanted to replace the worker, but one of the checks before a replacement refused.",
		Do:       advice.Say("Follow the message, which has the reason for the refusal."),
	})

	RepairFlapping = define(Entry{
		Name:     "repair-flapping",
		Topic:    OfRepairs,
		Severity: Warning,
		Meaning:  "`maintain` has rebooted the same server three times within a week.",
		Do: advice.Sayf("Find out why it dies, or give the node another server with `%s`. The alert also ends after a "+
			"week without a reboot.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})
)
