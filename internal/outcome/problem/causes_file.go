package problem

import "bastide/internal/outcome/advice"

// Differences between the estate and its file.
var (
	DiffersFromFile = define(Entry{
		Name:     "differs-from-file",
		Topic:    OfFile,
		Severity: Info,
		Meaning: "A resource or an object has drifted from the file. Either a change to the file has not been applied, " +
			"or the estate was changed by hand. If the drift affects access control, the alert is a `warning` and names the " +
			"object that differs. This applies to tenant policies, people's access, security groups, the " +
			"Cilium host firewall and the gateway.",
		Do: advice.Sayf("Run `%s` to see the difference. Then run `%s`, or correct the file.",
			advice.Bastide("plan", advice.Env),
			advice.Up()),
	})

	SafeguardMissing = define(Entry{
		Name:     "safeguard-missing",
		Topic:    OfFile,
		Severity: Warning,
		Meaning: "The estate's bucket lacks a protection: versioning, one of bastide's lifecycle rules, the tag of " +
			"`protected`, or a bucket policy that keeps applications away from the backups. Only an admin's API key can " +
			"read that policy, so the maintenance pod does not see it. Or somebody has given that bucket or the replica " +
			"a lifecycle rule that deletes or archives backups.",
		Do: advice.Sayf("Run `%s` soon, because Scaleway applies lifecycle rules daily. It repairs the estate's bucket, "+
			"and keeps the rules that are disabled or only cover other folders. Remove a rule of the replica at its "+
			"provider. If nobody changed the file, find out who changed the bucket.", advice.Up()),
	})

	ResourceMissing = define(Entry{
		Name:     "resource-missing",
		Topic:    OfFile,
		Severity: Warning,
		Meaning:  "Something that the file describes does not exist.",
		Do: advice.Sayf("Run `%s`, which creates it.",
			advice.Up()),
	})

	ResourceBroken = define(Entry{
		Name:     "resource-broken",
		Topic:    OfFile,
		Severity: Warning,
		Meaning:  "A resource exists but cannot be used, for example because Scaleway reports an error or has locked it.",
		Do:       advice.Say("Read the reason in the message, and look at the resource in Scaleway's console."),
	})

	StepRefused = define(Entry{
		Name:     "step-refused",
		Topic:    OfFile,
		Severity: Warning,
		Meaning:  "The estate differs from the file in a way that `up` refuses to change.",
		Do:       advice.Say("Read the message, which explains why `up` refuses and what to do instead."),
	})

	StepUnread = define(Entry{
		Name:     "step-unread",
		Unread:   true,
		Topic:    OfFile,
		Severity: Warning,
		Meaning:  "bastide could not read one part of the estate.",
		Do: advice.Sayf("Run `%s` again. If the problem persists, read the reason in the message.",
			advice.Bastide("status", advice.Env)),
	})

	StepWaiting = define(Entry{
		Name:     "step-waiting",
		Topic:    OfFile,
		Severity: Warning,
		Meaning:  "A resource or an add-on exists, but is not ready.",
		Do: advice.Sayf("Run `%s`, which waits until the resource or add-on is ready, or reports why it is not.",
			advice.Up()),
	})

	Leftover = define(Entry{
		Name:     "leftover",
		Topic:    OfFile,
		Severity: Info,
		Meaning:  "A resource with the estate's tags, a Kubernetes node or an etcd member exists, but is not in the file.",
		Do: advice.Sayf("For a resource, run `%s`, which says how to remove it.",
			advice.Bastide("doctor", advice.Env)),
	})
)
