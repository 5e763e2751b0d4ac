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
		Meaning: "bastide cannot reach the nodes, so it cannot check etcd or Kubernetes. The cluster " +
			"itself might be healthy.",
		Do: advice.Sayf("Read the reason in the message. Often this machine's SSH key is not accepted, the gateway "+
			"is down, or this machine's address is not in `admin.cidrs`. If the address is missing, add it and run `%s`, "+
			"which repairs access first.",
			advice.Up()),
	})

	DoorLeftOpen = define(Entry{
		Name:     "door-left-open",
		Topic:    OfAccess,
		Severity: Warning,
		Meaning: "The file sets `admin.talosApi: onDemand`, but the bastion has been open to `admin.cidrs` for more " +
			"than three hours. With `admin.admitCaller`, the bastion or the security groups have admitted a caller's " +
			"address for that long. A command was killed, or is still running.",
		Do: advice.Sayf("End any door that is no longer needed. Then run `%s` as an admin, which shuts the bastion "+
			"when it ends. With `admin.admitCaller`, run `%s` instead.", advice.Bastide("status", advice.Env),
			advice.Bastide("door", advice.Env, "--sweep")),
	})

	WrongCluster = define(Entry{
		Name:     "wrong-cluster",
		Topic:    OfAccess,
		Severity: Critical,
		Meaning:  "The nodes respond, but the secrets on this machine do not match theirs.",
		Do: advice.Say("Pull the repository, because an admin may have rotated the secrets. Check that `secrets.age` " +
			"belongs to this environment."),
	})

	ProductUnread = define(Entry{
		Name:     "product-unread",
		Unread:   true,
		Topic:    OfAccess,
		Severity: Warning,
		Meaning: "A Scaleway product does not respond, or the API key is not allowed to read it. That product's " +
			"resources are not checked, but all work that does not need them continues.",
		Do: advice.Say("If the message reports a missing permission, follow its advice. " +
			"Otherwise check Scaleway's status page."),
	})

	ReadingFailed = define(Entry{
		Name:     "reading-failed",
		Unread:   true,
		Topic:    OfAccess,
		Severity: Warning,
		Meaning: "One of the checks of `status` could not run, so the estate is not known to be healthy. The " +
			"alerts that depend on that check stay open, and all other checks continue.",
		Do: advice.Sayf("Run `%s` again. If the error remains, fix the API or the permission that it names.",
			advice.Bastide("status", advice.Env)),
	})

	StatusUnread = define(Entry{
		Name:     "status-unread",
		Unread:   true,
		Topic:    OfAccess,
		Severity: Warning,
		Meaning: "`watch` or `maintain` could not read the estate at all, for example because the Scaleway " +
			"API did not respond.",
		Do: advice.Sayf("Run `%s` on the same machine to see the error. Check that machine's API "+
			"key and network connection.",
			advice.Bastide("status", advice.Env)),
	})

	APIDown = define(Entry{
		Name:     "api-down",
		Topic:    OfAccess,
		Severity: Critical,
		Meaning:  "The Kubernetes API does not respond, and bastide found no etcd or node problem that explains why.",
		Do:       advice.Say("Run the `talosctl` command in the message, which shows the state of an API server."),
	})

	ReadingsDiffer = define(Entry{
		Name:     "readings-differ",
		Topic:    OfAccess,
		Severity: Warning,
		NoAlert:  true,
		Meaning:  "The cluster changed while bastide was reading it, so two results contradict each other.",
		Do: advice.Sayf("Run `%s` again.",
			advice.Bastide("status", advice.Env)),
	})
)
