package problem

import "bastide/internal/outcome/advice"

// Findings of doctor about settings at Scaleway that are allowed, but can hurt later.
var (
	OpenBastions = define(Entry{
		Name:     "open-bastions",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning:  "A gateway's SSH bastion accepts connections from any address.",
		Do: advice.Sayf("For the estate's gateway, run `%s`, which restricts the bastion to `admin.cidrs`. For any "+
			"other gateway, restrict or disable the bastion in Scaleway's console.",
			advice.Up()),
	})

	OpenPorts = define(Entry{
		Name:     "open-ports",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "The estate's gateway has a port mapping. A mapping cannot filter by source, so its port is " +
			"open to the internet.",
		Do: advice.Say("If you do not need the mapping, delete it with the `scw` command in the message."),
	})

	DefaultRoute = define(Entry{
		Name:     "default-route",
		Topic:    OfDoctor,
		Severity: Critical,
		Meaning: "The private network has no default route through a gateway, so the nodes of a private estate " +
			"cannot reach the internet.",
		Do: advice.Sayf("Run `%s`, which restores the route.",
			advice.Up()),
	})

	NetworkName = define(Entry{
		Name:     "network-name",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "The private network is named like a top-level domain, such as dev or shop. According to Scaleway's " +
			"documentation, the network's resolver then hides that whole domain from nodes and pods.",
		Do: advice.Say("Rename the network with the command in the message. The new name takes effect within five " +
			"minutes, and `up` keeps it. Private DNS names such as SERVER.NETWORK.internal change too, but " +
			"bastide does not use them."),
	})

	PublicNodes = define(Entry{
		Name:     "public-nodes",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning:  "A node has a public address, although the estate is private.",
		Do:       advice.Say("Detach the address with the `scw` command in the message."),
	})

	AcceptingGroups = define(Entry{
		Name:     "accepting-groups",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A node security group either accepts traffic that matches none of its rules, or is not stateful and " +
			"therefore drops replies too.",
		Do: advice.Sayf("Run `%s`, which corrects the group.",
			advice.Up()),
	})

	TalosSnapshot = define(Entry{
		Name:     "talos-snapshot",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "The disk snapshot that is set in `talos.snapshot` does not exist. The nodes keep running, but no new " +
			"node can be created.",
		Do: advice.Say("Import the Talos disk image again, or set `talos.snapshot` to another disk snapshot."),
	})

	FilteredInterfaces = define(Entry{
		Name:     "filtered-interfaces",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A security group is attached to a node's private interface. Its rules can cut the node off, so " +
			"automatic repairs are suspended. bastide does not read or change these rules.",
		Do: advice.Say("Detach the group from the interface in Scaleway's console. If you keep the group, allow all " +
			"traffic from the private network, and repair workers by hand."),
	})

	IdleMetal = define(Entry{
		Name:     "idle-metal",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "You pay for an Elastic Metal server that does not run Talos. `up` may have been interrupted while it " +
			"was writing the disk.",
		Do: advice.Sayf("If no `up` is running, run `%s`, which finishes setting up the node.",
			advice.Up()),
	})

	ProtectedInstances = define(Entry{
		Name:     "protected-instances",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning: "An Instance is protected at Scaleway, so it cannot be rebooted, stopped or deleted there. That " +
			"also blocks automatic repairs, and the autoscaler does not remove it. Commands that would stop or " +
			"delete it refuse before they change anything.",
		Do: advice.Say("If you need any of that, lift the protection with the command in the message. To guard " +
			"only against `destroy`, write `protected: true` in the file instead."),
	})

	SharedMachines = define(Entry{
		Name:     "shared-machines",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "Several control plane nodes run on one physical machine. If that machine fails, etcd can lose " +
			"its quorum.",
		Do: advice.Sayf("Run `%s` for the node in the message, so that Scaleway chooses a physical "+
			"machine for it again.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	ClosedProducts = define(Entry{
		Name:     "closed-products",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning: "The API key is not allowed to read some Scaleway products, so `doctor` cannot tell whether the estate " +
			"has resources in them. The check then counts as not run.",
		Do: advice.Sayf("Use an API key that can read the products listed in the message. `%s` prints the "+
			"permissions that the estate needs.",
			advice.Bastide("iam", advice.Env)),
	})
)

// Findings of doctor about the cluster and its secrets.
var (
	ShutNodePorts = define(Entry{
		Name:     "shut-node-ports",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A Service's node ports are unreachable, because a firewall drops their traffic or " +
			"Cilium does not serve them.",
		Do: advice.Say("In a public estate, change the Service type to ClusterIP. In a private estate, open the " +
			"ports with the patch or setting given in the message."),
	})

	ExposedPorts = define(Entry{
		Name:     "exposed-ports",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A Service or pod on an Elastic Metal node is reachable from the internet, although the " +
			"file does not open its port.",
		Do: advice.Say("Follow the advice in the message, which names the Service or pod and says how " +
			"to close its port."),
	})

	CordonedNodes = define(Entry{
		Name:     "cordoned-nodes",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning:  "A node is cordoned, so no new pods are scheduled on it.",
		Do: advice.Sayf("To schedule pods on the node again, run `%s`.",
			advice.Bastide("node", "uncordon", advice.Env, "NODE")),
	})

	StuckBudgets = define(Entry{
		Name:     "stuck-budgets",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A PodDisruptionBudget would block every drain. Budgets that [a Kubernetes operator " +
			"manages](node-changes.md#budgets) are not reported. Nor are tenants' budgets, unless " +
			"`tenants.drainTimeout` is `never`.",
		Do: advice.Say("Change the budget or run more pods, so that one pod can be evicted."),
	})

	UnconfinedTenants = define(Entry{
		Name:     "unconfined-tenants",
		Topic:    OfDoctor,
		Severity: Critical,
		Meaning: "A [tenant](tenants.md) runs a pod outside its sandbox, has a Service or NetworkPolicy that is too " +
			"open, or lacks a quota. Usually the object was created before the tenant policies were applied.",
		Do: advice.Say("Follow the advice in the message, which names the object and says how to correct it."),
	})

	SingleNodeHosts = define(Entry{
		Name:     "single-node-hosts",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "All ready pods of a Service behind a host run on one node, although another node would take them. " +
			"This is [only a warning](#findings-of-doctor).",
		Do: advice.Say("Run at least two replicas, with the topology spread constraint in the message."),
	})

	NoSpareRoom = define(Entry{
		Name:     "no-spare-room",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "After the loss of one node, the others would lack the CPU or memory that its pods request. " +
			"This is [only a warning](#findings-of-doctor).",
		Do: advice.Say("Add a node, or lower the requests. If the message names cordoned or unhealthy nodes, bring " +
			"those back first."),
	})

	BundleCopies = define(Entry{
		Name:     "bundle-copies",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A backup copy of `secrets.age` is missing, damaged or newer than the local file, or the " +
			"local file is missing.",
		Do: advice.Sayf("If a copy is missing, run `%s` to write it. If a copy is damaged, delete it first. If the "+
			"copy is newer than your file, download it with `%s`.",
			advice.Up(),
			advice.Bastide("secrets", "restore", advice.Env, "--replace")),
	})
)
