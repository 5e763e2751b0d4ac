package problem

import "bastide/internal/outcome/advice"

// What the applications in the cluster depend on.
var (
	HostUnserved = define(Entry{
		Name:     "host-unserved",
		Topic:    OfWorkloads,
		Severity: Critical,
		Meaning: "The edge cannot serve a host, for example because the order of its certificate has failed or its load " +
			"balancer does not start.",
		Do: advice.Say("Follow the message, which names the reason. See [HTTPS](https.md)."),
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
		Meaning:  "A PersistentVolume has lost its data, because its volume was deleted at Scaleway.",
		Do: advice.Say("Delete the claim with the command of the message. Then create it again, empty or from your " +
			"own backup."),
	})

	SnapshotDeleted = define(Entry{
		Name:     "snapshot-deleted",
		Topic:    OfWorkloads,
		Severity: Warning,
		Meaning:  "A VolumeSnapshot cannot be restored, because its snapshot was deleted at Scaleway.",
		Do:       advice.Say("Delete the VolumeSnapshot. The command of the message shows its name."),
	})
)
