package problem

import "bastide/internal/outcome/advice"

// The estate, and the way to its nodes.
var (
	EstateGone = define(Entry{
		Name:     "estate-gone",
		Topic:    OfAccess,
		Severity: Critical,
		Meaning:  "The estate has no resources at Scaleway.",
		Do: advice.Sayf("Check `name` and `scaleway.project` in the file. If they are right, [restore](restore.md) the "+
			"estate from its backups, or create it with `%s`.",
			advice.Up()),
	})

	NoAccess = define(Entry{
		Name:     "no-access",
		Topic:    OfAccess,
		Severity: Critical,
		Meaning: "bastide cannot reach the nodes, so it knows nothing of etcd and Kubernetes. The cluster itself may be " +
			"well.",
		Do: advice.Sayf("Read the reason in the message. Often this machine's SSH key is not accepted, the gateway is "+
			"down, or this machine's address is not in `admin.cidrs`. In the last case, write the address there and run "+
			"`%s`, which repairs the access first.",
			advice.Up()),
	})

	WrongCluster = define(Entry{
		Name:     "wrong-cluster",
		Topic:    OfAccess,
		Severity: Critical,
		Meaning:  "The nodes answer, but this machine's secrets do not fit them.",
		Do: advice.Say("Pull the repository, because an admin may have rotated the secrets. Check that `secrets.age` " +
			"belongs to this environment."),
	})

	ProductUnread = define(Entry{
		Name:     "product-unread",
		Topic:    OfAccess,
		Severity: Warning,
		Meaning: "One of Scaleway's products does not answer, or the API key may not read it. Its resources are not " +
			"checked, and all work that does not need them goes on.",
		Do: advice.Say("If the message names a missing right, follow it. Otherwise look at Scaleway's status page."),
	})

	StatusUnread = define(Entry{
		Name:     "status-unread",
		Topic:    OfAccess,
		Severity: Warning,
		Meaning: "`watch` or `maintain` could not read the estate at all, for example because Scaleway's API did not " +
			"answer.",
		Do: advice.Sayf("Run `%s` on the same machine to see the error. Check its API key and its network.",
			advice.Bastide("status", advice.Env)),
	})

	APIDown = define(Entry{
		Name:     "api-down",
		Topic:    OfAccess,
		Severity: Critical,
		Meaning:  "The Kubernetes API does not answer, and no problem of etcd or a node explains that.",
		Do:       advice.Say("Run the `talosctl` command of the message, which shows the state of an API server."),
	})

	ReadingsDiffer = define(Entry{
		Name:     "readings-differ",
		Topic:    OfAccess,
		Severity: Warning,
		NoAlert:  true,
		Meaning:  "The cluster changed while bastide was reading it, so two answers disagree.",
		Do: advice.Sayf("Run `%s` again.",
			advice.Bastide("status", advice.Env)),
	})
)
