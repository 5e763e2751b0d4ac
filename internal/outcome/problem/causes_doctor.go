package problem

import "bastide/internal/outcome/advice"

// Findings of doctor about settings at Scaleway that are allowed, but can hurt later.
var (
	OpenBastions = define(Entry{
		Name:     "open-bastions",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning:  "The SSH bastion of a gateway accepts connections from every address.",
		Do: advice.Sayf("For the estate's gateway, run `%s`, which limits the bastion to `admin.cidrs`. Limit "+
			"the bastion of another gateway in Scaleway's console, or turn it off.",
			advice.Up()),
	})

	OpenPorts = define(Entry{
		Name:     "open-ports",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "The estate's gateway has a port mapping. A mapping cannot filter by source, so its port is " +
			"open to the internet.",
		Do: advice.Say("If you do not need it, delete it with the `scw` command of the message."),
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
		Meaning: "The private network has the name of a top-level domain, such as dev or shop. By Scaleway's manual, " +
			"its resolver then hides that whole domain from nodes and pods.",
		Do: advice.Say("Rename the network with the command of the message; `up` keeps the new name. It takes effect " +
			"within five minutes. Private names such as SERVER.NETWORK.internal change with it, and bastide uses none."),
	})

	PublicNodes = define(Entry{
		Name:     "public-nodes",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning:  "A node has a public address, although the estate is private.",
		Do:       advice.Say("Detach the address with the `scw` command of the message."),
	})

	AcceptingGroups = define(Entry{
		Name:     "accepting-groups",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A security group of the nodes accepts the traffic that none of its rules names. Or it does " +
			"not follow connections, so that it drops answers too.",
		Do: advice.Sayf("Run `%s`, which corrects the group.",
			advice.Up()),
	})

	TalosSnapshot = define(Entry{
		Name:     "talos-snapshot",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "The snapshot of a disk that `talos.snapshot` names does not exist. The nodes keep running, but " +
			"no new node can be created.",
		Do: advice.Say("Import the Talos disk again, or name another snapshot in `talos.snapshot`."),
	})

	FilteredInterfaces = define(Entry{
		Name:     "filtered-interfaces",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "Somebody has put a security group on a node's private interface. Its rules can cut the node off, " +
			"so it stops automatic repairs. bastide does not read or change these rules.",
		Do: advice.Say("Take the group off the interface in Scaleway's console. If you keep it, let it accept all " +
			"traffic of the private network, and repair workers by hand."),
	})

	IdleMetal = define(Entry{
		Name:     "idle-metal",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "You pay for a server of Elastic Metal that does not run Talos. An `up` may have been " +
			"interrupted while it wrote the disk.",
		Do: advice.Sayf("If no `up` is running, run `%s`, which completes the node.",
			advice.Up()),
	})

	SharedMachines = define(Entry{
		Name:     "shared-machines",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "Several control plane nodes run on one physical machine. If that machine fails, etcd can lose " +
			"its quorum.",
		Do: advice.Sayf("Run `%s` for the node that the message names, so that Scaleway places its server again.",
			advice.Bastide("node", "replace", advice.Env, "NODE")),
	})

	ClosedProducts = define(Entry{
		Name:     "closed-products",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning: "The API key may not read some products of Scaleway, so `doctor` cannot tell whether the " +
			"estate has resources there. The check then counts as not run.",
		Do: advice.Sayf("Use a key that may read the products that the message names. `%s` prints the rights "+
			"that the estate needs.",
			advice.Bastide("iam", advice.Env)),
	})
)

// Findings of doctor about the cluster and its secrets.
var (
	ShutNodePorts = define(Entry{
		Name:     "shut-node-ports",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A Service has node ports that nothing can reach, because a firewall drops their traffic or " +
			"Cilium does not serve them.",
		Do: advice.Say("Follow the message. In a public estate, give the Service the type ClusterIP. In a " +
			"private one, open the ports with the patch or the setting that the message names."),
	})

	ExposedPorts = define(Entry{
		Name:     "exposed-ports",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A Service or a pod answers the internet on Elastic Metal, although the file does not open its " +
			"port.",
		Do: advice.Say("Follow the message, which names the Service or pod and says how to close its port."),
	})

	CordonedNodes = define(Entry{
		Name:     "cordoned-nodes",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning:  "A node is cordoned, so it takes no new pods.",
		Do: advice.Sayf("If the node should take pods again, run `%s`.",
			advice.Bastide("node", "uncordon", advice.Env, "NODE")),
	})

	StuckBudgets = define(Entry{
		Name:     "stuck-budgets",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A PodDisruptionBudget would stop every drain. Budgets that [a Kubernetes operator " +
			"opens](node-changes.md#budgets) do not count, nor do those of tenants if the file has " +
			"`tenants.drainTimeout`.",
		Do: advice.Say("Change the budget or add replicas, so that one pod may be evicted."),
	})

	UnconfinedTenants = define(Entry{
		Name:     "unconfined-tenants",
		Topic:    OfDoctor,
		Severity: Critical,
		Meaning: "A [tenant](tenants.md) has a pod outside its sandbox, an open Service or NetworkPolicy, or " +
			"lacks a quota. Such an object is usually older than the rules for tenants.",
		Do: advice.Say("Follow the message, which names the object and says how to correct it."),
	})

	BundleCopies = define(Entry{
		Name:     "bundle-copies",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A copy of `secrets.age` is missing, damaged or newer than the file on this machine, or that " +
			"file is missing.",
		Do: advice.Sayf("Run `%s`, which writes a missing copy; delete a damaged one first. If the copy is "+
			"newer, get it with `%s`.",
			advice.Up(),
			advice.Bastide("secrets", "restore", advice.Env, "--replace")),
	})
)
