package problem

import "bastide/internal/outcome/advice"

// NodeDownAlert is the name of the alert for several causes. A worker that dies, is rebooted and is replaced goes
// through all of them, and that should wake a person only once.
const NodeDownAlert = "node-down"

// Single nodes.
var (
	NodeGone = define(Entry{
		Name:      "node-gone",
		Topic:     OfNodes,
		Severity:  Warning,
		AlertName: NodeDownAlert,
		Meaning:   "The node has no server at Scaleway.",
		Do: advice.Sayf("Run `%s`, which creates it again.",
			advice.Up()),
	})

	NodeOutOfService = define(Entry{
		Name:     "node-out-of-service",
		Topic:    OfNodes,
		Severity: Warning,
		Meaning:  "A node works again, but takes no pods, because it still has the taint that freed its volumes.",
		Do:       advice.Say("Remove the taint with the command in the message."),
	})

	NodeOff = define(Entry{
		Name:      "node-off",
		Topic:     OfNodes,
		Severity:  Warning,
		AlertName: NodeDownAlert,
		Meaning:   "The node's server is off.",
		Do: advice.Sayf("Run `%s`, which starts it. Start a frozen node with the `scw` command of the message.",
			advice.Up()),
	})

	NodeSilent = define(Entry{
		Name:      "node-silent",
		Topic:     OfNodes,
		Severity:  Warning,
		AlertName: NodeDownAlert,
		Meaning:   "The node's server runs, but the node does not answer, or belongs to another cluster.",
		Do: advice.Sayf("Restart the server with the `scw` command of the message. If that does not help, run `%s`.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	NodeUnfinished = define(Entry{
		Name:      "node-unfinished",
		Topic:     OfNodes,
		Severity:  Warning,
		AlertName: NodeDownAlert,
		Meaning: "The node has no configuration, lacks a resource, or has not joined the cluster. A run may have been " +
			"interrupted.",
		Do: advice.Sayf("Run `%s`, which completes the node.",
			advice.Up()),
	})

	NodeNotReady = define(Entry{
		Name:      "node-not-ready",
		Topic:     OfNodes,
		Severity:  Warning,
		AlertName: NodeDownAlert,
		Meaning:   "The node answers, but is not ready, is short of a resource such as disk space, or waits for a reboot.",
		Do: advice.Sayf("Run the command of the message, which shows why. For a node that waits for a reboot, run `%s`.",
			advice.Up()),
	})

	CheckFailed = define(Entry{
		Name:     "check-failed",
		Topic:    OfNodes,
		Severity: Warning,
		Meaning: "One of the checks that `up` makes at its end fails, such as a node's version, or the load balancer's " +
			"way to a node.",
		Do: advice.Say("Compare what the message says the node has with what it should have, and follow its advice."),
	})
)
