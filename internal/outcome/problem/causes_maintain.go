package problem

import "bastide/internal/outcome/advice"

// Problems of maintain itself.
var (
	TaskFailed = define(Entry{
		Name:     "task-failed",
		Topic:    OfMaintain,
		Severity: Warning,
		Meaning: "A task of the round has failed, such as an upgrade or the check of a snapshot of etcd. The " +
			"subject names the task.",
		Do: advice.Sayf("Follow the message. `%s` shows the run, if the task had begun a change.",
			advice.Bastide("history", advice.Env)),
	})

	FileBroken = define(Entry{
		Name:     "file-broken",
		Topic:    OfMaintain,
		Severity: Warning,
		Meaning:  "`maintain` cannot load the file, so it checks nothing and sends no heartbeat.",
		Do: advice.Sayf("Run `%s` in the checkout that `maintain` uses, and correct the file.",
			advice.Bastide("validate", advice.Env)),
	})

	TaskStalled = define(Entry{
		Name:     "task-stalled",
		Topic:    OfMaintain,
		Severity: Warning,
		Meaning: "A point, a copy or a check has made no progress for three hours. Checks and repairs go on, but other " +
			"backups wait for it.",
		Do: advice.Say("Look in Scaleway's console at what the message names, because a very large dump can take that " +
			"long. Restart `maintain` to begin the task again. After 13 hours, it does that by itself."),
	})

	LockHeld = define(Entry{
		Name:     "lock-held",
		Topic:    OfMaintain,
		Severity: Warning,
		Meaning:  "Another run has held the lock for two hours, and no upkeep is done meanwhile.",
		Do: advice.Sayf("Run `%s`, which changes nothing, and shows who holds the lock, on which machine and in which "+
			"process. Stop that process if it hangs. If nobody can reach it, add the lock's ID to that command, which "+
			"removes the lock and so ends the run.",
			advice.Bastide("unlock", advice.Env)),
	})

	PodLate = define(Entry{
		Name:     "maintain-late",
		Topic:    OfMaintain,
		Severity: Warning,
		Meaning: "The pod of `maintenance.inCluster` has missed two rounds, so it takes no restore points and " +
			"sends no alerts. " +
			"It may not run, or be unable to read the estate.",
		Do: advice.Sayf("Read its log with the command in the message. If it was stopped or its API key has changed, "+
			"run `%s`.", advice.Up()),
	})

	PodFailing = define(Entry{
		Name:     "maintain-failing",
		Topic:    OfMaintain,
		Severity: Warning,
		Meaning:  "The pod's last round could not read the estate or a product, or a task or a receiver of alerts failed.",
		Do:       advice.Say("Run the command in the message. The problem ends when the pod's next try has succeeded."),
	})

	PodOutdated = define(Entry{
		Name:     "maintain-outdated",
		Topic:    OfMaintain,
		Severity: Warning,
		Meaning: "The pod does not have the file that was applied last, as after a killed `up` or a restore with other " +
			"tools. It checks nothing, changes nothing and sends no heartbeat.",
		Do: advice.Sayf("Run `%s`.", advice.Up()),
	})

	GrowthDue = define(Entry{
		Name:     "growth-due",
		Topic:    OfMaintain,
		Severity: Warning,
		Meaning: "A pod has waited for room for 20 minutes, and a pool is below its `maxCount`. The pod of " +
			"`maintenance.inCluster` adds no nodes.",
		Do: advice.Say("Run [the autoscaler](autoscale.md) on an admin's machine. If it runs, no pool fits that pod."),
	})

	AutoscalerStopped = define(Entry{
		Name:     "autoscaler-stopped",
		Topic:    OfMaintain,
		Severity: Warning,
		Meaning: "The autoscaler that `maintain --every` runs has ended, or could not start. Each round tries to start " +
			"it again.",
		Do: advice.Say("Read the reason in the message, and see [Autoscale](autoscale.md)."),
	})

	AlertUndelivered = define(Entry{
		Name:     "alert-undelivered",
		Topic:    OfMaintain,
		Severity: Warning,
		NoAlert:  true,
		Meaning: "A receiver did not accept the round's alerts. This shows in the output, the exit code and the " +
			"metrics, and the heartbeat stops.",
		Do: advice.Sayf("Test the receiver with `%s`. [Later rounds send the alerts "+
			"again](upkeep.md#when-a-receiver-fails).",
			advice.Bastide("maintain", advice.Env, "--test-alert", "warning")),
	})

	TestAlert = define(Entry{
		Name:     "test",
		Topic:    OfMaintain,
		Severity: Info,
		Meaning:  "A person has tested the receivers with the flag `--test-alert`, which also chooses the severity.",
		Do:       advice.Say("Nothing."),
	})
)
