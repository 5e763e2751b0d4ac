package problem

import "bastide/internal/outcome/advice"

// Findings of doctor about resources whose owner is unclear.
var (
	UnexplainedMarks = define(Entry{
		Name:     "unexplained-marks",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning:  "A resource carries the estate's tags but is not in the file, or one of the estate's images is unused.",
		Do: advice.Sayf("Follow the advice in the message. If a node was removed from the file, run `%s`, which "+
			"deletes it after you confirm.",
			advice.Up()),
	})

	InTheWay = define(Entry{
		Name:     "in-the-way",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A resource without the estate's tags is attached to one of the estate's resources, " +
			"and would block `destroy`.",
		Do: advice.Say("Remove or detach the untagged resource. If it belongs to the estate, add the tags that the " +
			"finding `names-without-mark` shows."),
	})

	TakenNames = define(Entry{
		Name:     "taken-names",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A name in the file must be unique, but a resource without the estate's tags already uses it. " +
			"Or it is unclear which resource is the estate's.",
		Do: advice.Say("Correct the tags as the finding says, or choose another name in the file. " +
			"Delete the other resource only if you are sure " +
			"that nobody needs it."),
	})

	NamesWithoutMark = define(Entry{
		Name:     "names-without-mark",
		Topic:    OfDoctor,
		Severity: Warning,
		Meaning: "A resource is named like one of the estate's resources, but lacks the estate's tags. bastide neither " +
			"uses nor deletes it.",
		Do: advice.Say("If the resource belongs to the estate, add the tags that the message shows."),
	})

	ClusterLoadBalancers = define(Entry{
		Name:     "cluster-load-balancers",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning:  "A load balancer was created by a cluster that is unknown or no longer exists.",
		Do:       advice.Say("If no cluster needs it, delete it with the command in the message."),
	})

	ClusterVolumes = define(Entry{
		Name:     "cluster-volumes",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning:  "A volume was created by a cluster that is unknown or no longer exists.",
		Do:       advice.Say("If no cluster needs its data, delete it with the command in the message."),
	})

	ClusterSnapshots = define(Entry{
		Name:     "cluster-snapshots",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning:  "A volume snapshot was created by a cluster that is unknown or no longer exists.",
		Do:       advice.Say("If no cluster needs its data, delete it with the command in the message."),
	})
)

// Findings of doctor about resources that nothing uses. They cost money, or stop a deletion.
var (
	UnusedFlexibleAddresses = define(Entry{
		Name:     "unused-flexible-addresses",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning:  "You pay for a flexible IP address that is not attached to a server.",
		Do:       advice.Say("If you do not need it, delete it with the `scw` command in the message."),
	})

	UnusedGatewayAddresses = define(Entry{
		Name:     "unused-gateway-addresses",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning:  "You pay for a gateway IP address that is not attached to a gateway.",
		Do:       advice.Say("If you do not need it, delete it with the `scw` command in the message."),
	})

	UnusedLoadBalancerAddresses = define(Entry{
		Name:     "unused-load-balancer-addresses",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning: "You pay for a load balancer IP address that is not attached to a load balancer, and that no Service in " +
			"the cluster refers to.",
		Do: advice.Say("If you do not need it, delete it with the `scw` command in the message."),
	})

	UnusedPrivateAddresses = define(Entry{
		Name:     "unused-private-addresses",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning:  "A private IP address is reserved but unused. Its network cannot be deleted while the address exists.",
		Do:       advice.Say("If you do not need it, delete it with the `scw` command in the message."),
	})

	UnusedVolumes = define(Entry{
		Name:     "unused-volumes",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning:  "You pay for a volume that no server uses.",
		Do:       advice.Say("If you do not need its data, delete it with the `scw` command in the message."),
	})

	ClusterLeftovers = define(Entry{
		Name:     "cluster-leftovers",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning: "You pay for a volume or load balancer that the cluster no longer uses, for example after a restore. " +
			"The message shows its price and, for a volume, whether a restore point contains its data.",
		Do: advice.Say("Finish any restore first. If you then no longer need the resource, delete it with the " +
			"commands in the message."),
	})

	DisksSetAside = define(Entry{
		Name:     "disks-set-aside",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning: "`restore` gave a node new disks, and kept the old disks with their data. The message " +
			"shows what they cost.",
		Do: advice.Say("Once the cluster contains all the data that you need, delete the old disks with the `scw` " +
			"command in the message."),
	})

	UnusedSnapshots = define(Entry{
		Name:     "unused-snapshots",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning:  "You pay for a disk snapshot whose source volume no longer exists, and from which nothing was created.",
		Do: advice.Say("Check that no other estate refers to it in `talos.snapshot`. If you do not need it, delete " +
			"it with the `scw` command in the message."),
	})

	InterfacesWithoutServer = define(Entry{
		Name:     "interfaces-without-server",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning: "A private network interface belongs to a server that no longer exists. The network cannot be deleted " +
			"while the interface exists.",
		Do: advice.Say("Remove the interface in Scaleway's console."),
	})

	IdleLoadBalancers = define(Entry{
		Name:     "idle-load-balancers",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning:  "You pay for a load balancer that has neither a frontend nor a backend.",
		Do:       advice.Say("If you do not need it, delete it with the `scw` command in the message."),
	})

	IdleGateways = define(Entry{
		Name:     "idle-gateways",
		Topic:    OfDoctor,
		Severity: Info,
		Meaning:  "You pay for a gateway that is not attached to a private network.",
		Do:       advice.Say("If you do not need it, delete it with the `scw` command in the message."),
	})
)
