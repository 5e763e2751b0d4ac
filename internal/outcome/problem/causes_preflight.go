package problem

import "bastide/internal/outcome/advice"

// Preconditions of a plan that are not met. Their names are those of the checks.
var (
	SharedProject = define(Entry{
		Name:     "project",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "A new estate would be created in the organization's default project, or in a project that contains " +
			"other servers, databases or buckets. The estate's API keys could delete those resources.",
		Do: advice.Say("Create a separate project for the estate, and set `scaleway.project` to its ID."),
	})

	NotOffered = define(Entry{
		Name:     "catalogue",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "The plan uses a resource type or database engine that Scaleway does not offer or has discontinued, or " +
			"a server type on which Talos cannot run.",
		Do: advice.Say("Choose another type or engine in the file."),
	})

	OutOfStock = define(Entry{
		Name:     "stock",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "A server type that the plan needs is not offered in the zone, is low on stock, or is out of stock.",
		Do:       advice.Say("Choose another type or zone in the file, or try again later."),
	})

	QuotaTooSmall = define(Entry{
		Name:     "quota",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "The estate needs more servers, storage, addresses or security rules than your quota allows. If bastide " +
			"cannot read your quota, it assumes the quota of a new account.",
		Do: advice.Say("Verify your identity in Scaleway's console, or ask its support for a larger quota. You can " +
			"also change a type, a zone or a count in the file."),
	})

	DrainBlocked = define(Entry{
		Name:     "drain",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "The plan drains a node, but a PodDisruptionBudget or a health check [would block the " +
			"drain](node-changes.md#drains-and-health-checks).",
		Do: advice.Say("Fix the budget or the failing health check that the message reports."),
	})

	StoredKeyUnusable = define(Entry{
		Name:     "stored-key",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "An add-on's API key is missing from Secret Manager, has expired, or lacks a permission.",
		Do:       advice.Say("Store a new API key with the `bastide iam` command in the message."),
	})

	SecretWithoutValue = define(Entry{
		Name:     "secret-value",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "One of your files refers to a secret that has no value, or whose value cannot be read.",
		Do:       advice.Say("Set the value, or get permission to read it. The message explains how."),
	})

	DiskSnapshotMissing = define(Entry{
		Name:     "snapshot",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "The disk snapshot that is set in `talos.snapshot` does not exist, or several snapshots share that name.",
		Do:       advice.Say("Correct `talos.snapshot`, or remove it, so that bastide builds the image itself."),
	})

	ImageUnavailable = define(Entry{
		Name:     "image",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "A version or an extension in the file has no image: of Talos, the kubelet or a built-in add-on.",
		Do:       advice.Say("Correct the version or the extension in the file."),
	})

	RightsMissing = define(Entry{
		Name:     "rights",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "The policies of your API key do not allow a change that the plan makes.",
		Do: advice.Sayf("Grant your API key the permission set in the message. Alternatively, run `%s`, which prints "+
			"the commands to create an API key with all permissions that the estate needs.",
			advice.Bastide("iam", advice.Env, "bastide")),
	})

	SecretsMissing = define(Entry{
		Name:     "secrets",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "The secrets bundle `secrets.age`, or the access key for `store.replica`, is missing on this machine.",
		Do: advice.Sayf("For a new estate, run `%s`. If the estate already had a secrets bundle, run `%s`. For the "+
			"replica, set the environment variables listed in the message.",
			advice.Bastide("secrets", "new", advice.Env),
			advice.Bastide("secrets", "restore", advice.Env)),
	})

	NoFittingSSHKey = define(Entry{
		Name:     "ssh-key",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "None of your private SSH keys matches a public key in `admin.sshKeys` or in the project, so bastide " +
			"would be unable to reach the new nodes.",
		Do: advice.Say("Add your public SSH key to `admin.sshKeys`, or add a matching private key to your SSH agent."),
	})

	OpenNodes = define(Entry{
		Name:     "open-nodes",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "`up` would create a node with a public address while `admin.cidrs` has a range wider than a /16. A " +
			"stranger could configure that node first, and receive the cluster's keys.",
		Do: advice.Say("Narrow `admin.cidrs`. Without Elastic Metal, you can also replace it with `admin.admitCaller`."),
	})

	ClockWrong = define(Entry{
		Name:     "clock",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "This machine's clock differs from Scaleway's by a minute or more. If the difference reaches ten " +
			"minutes, certificates appear expired or not yet valid.",
		Do: advice.Say("Correct the clock."),
	})

	ChecksUnfinished = define(Entry{
		Name:     "time",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "The command was interrupted, or reached its `--timeout`, before the checks had finished.",
		Do:       advice.Say("Run the command again. Nothing was changed."),
	})
)
