package problem

import "bastide/internal/outcome/advice"

// Preconditions of a plan that are not met. Their names are those of the checks.
var (
	SharedProject = define(Entry{
		Name:     "project",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "A new estate would go into the organization's default project, or into one with other servers, " +
			"databases or buckets. Its API keys could delete those.",
		Do: advice.Say("Create a project for the estate alone, and write its ID into scaleway.project."),
	})

	NotOffered = define(Entry{
		Name:     "catalogue",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "The plan creates something with a type or a database engine that Scaleway does not offer or has " +
			"ended, or on which Talos cannot run.",
		Do: advice.Say("Write another type or engine into the file."),
	})

	OutOfStock = define(Entry{
		Name:     "stock",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "A zone does not have a server type that the plan needs, or has few or no servers of that type left.",
		Do:       advice.Say("Choose another type or zone in the file, or try again later."),
	})

	QuotaTooSmall = define(Entry{
		Name:     "quota",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "The estate needs more servers, storage, addresses or security rules than your quota allows. If " +
			"bastide cannot read your quota, it compares with that of a new account.",
		Do: advice.Say("Verify your identity in Scaleway's console, or ask its support for a larger quota. You can " +
			"also change a type, a zone or a count in the file."),
	})

	DrainBlocked = define(Entry{
		Name:     "drain",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "The plan drains a node, and a PodDisruptionBudget or a health check [would stop " +
			"that](node-changes.md#drains-and-health-checks).",
		Do: advice.Say("Correct what the message names."),
	})

	StoredKeyUnusable = define(Entry{
		Name:     "stored-key",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "The API key of an add-on is missing in Secret Manager, has expired, or lacks a right.",
		Do:       advice.Say("Store a new key with the `bastide iam` command of the message."),
	})

	SecretWithoutValue = define(Entry{
		Name:     "secret-value",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "One of your files refers to a secret that has no value, or whose value cannot be read.",
		Do:       advice.Say("Set the value, or get the right to read it. The message says how."),
	})

	DiskSnapshotMissing = define(Entry{
		Name:     "snapshot",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "The snapshot of a disk that `talos.snapshot` names does not exist, or several have that name.",
		Do:       advice.Say("Correct `talos.snapshot`, or remove it, so that bastide builds the image itself."),
	})

	ImageUnavailable = define(Entry{
		Name:     "image",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "Talos's Image Factory does not have the version or an extension that the file names.",
		Do:       advice.Say("Correct the version or the extension in the file."),
	})

	RightsMissing = define(Entry{
		Name:     "rights",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "The policies of your API key do not allow a change that the plan makes.",
		Do: advice.Sayf("Give the key the permission set of the message. Or run `%s`, which prints the commands "+
			"that create a key with all rights that the estate needs.",
			advice.Bastide("iam", advice.Env, "bastide")),
	})

	SecretsMissing = define(Entry{
		Name:     "secrets",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning:  "The secrets bundle `secrets.age`, or the key for `store.replica`, is missing on this machine.",
		Do: advice.Sayf("For a new estate, run `%s`. If the estate had a bundle, run `%s`. For the replica, set the "+
			"variables that the message names.",
			advice.Bastide("secrets", "new", advice.Env),
			advice.Bastide("secrets", "restore", advice.Env)),
	})

	NoFittingSSHKey = define(Entry{
		Name:     "ssh-key",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "None of your private SSH keys belongs to `admin.sshKeys` or to the project, so bastide could not " +
			"reach the new nodes.",
		Do: advice.Say("Add your public key to `admin.sshKeys`, or add a key that fits to your SSH agent."),
	})

	ClockWrong = define(Entry{
		Name:     "clock",
		Topic:    OfPreflight,
		Severity: Warning,
		Meaning: "The clock of this machine differs from Scaleway's by a minute or more. From ten minutes on, " +
			"certificates look expired or not yet valid.",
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
