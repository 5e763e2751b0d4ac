package problem

import "bastide/internal/outcome/advice"

// Differences between the estate and its file.
var (
	DiffersFromFile = define(Entry{
		Name:     "differs-from-file",
		Topic:    OfFile,
		Severity: Info,
		Meaning: "A resource or an object is not as the file says. Either the file has a change that is not applied, " +
			"or the estate was changed by hand. The alert is a `warning` if the difference is in something that keeps " +
			"people out: the rules for tenants, the access of people, a security group, the host firewall or the " +
			"gateway. It then says which object differs.",
		Do: advice.Sayf("Run `%s` to see the difference. Then run `%s`, or correct the file.",
			advice.Bastide("plan", advice.Env),
			advice.Up()),
	})

	ResourceMissing = define(Entry{
		Name:     "resource-missing",
		Topic:    OfFile,
		Severity: Warning,
		Meaning:  "The file asks for something that does not exist.",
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
		Do:       advice.Say("Follow the message, which says why and what to do instead."),
	})

	StepUnread = define(Entry{
		Name:     "step-unread",
		Topic:    OfFile,
		Severity: Warning,
		Meaning:  "bastide could not read one part of the estate.",
		Do: advice.Sayf("Run `%s` again. If the problem stays, read the reason in the message.",
			advice.Bastide("status", advice.Env)),
	})

	StepWaiting = define(Entry{
		Name:     "step-waiting",
		Topic:    OfFile,
		Severity: Warning,
		Meaning:  "A resource or an add-on exists, but is not ready.",
		Do: advice.Sayf("Run `%s`, which waits for it, and says why if it fails.",
			advice.Up()),
	})

	Leftover = define(Entry{
		Name:     "leftover",
		Topic:    OfFile,
		Severity: Info,
		Meaning: "A resource has the estate's tags, or the cluster has a node or a member of etcd, that the file does " +
			"not explain.",
		Do: advice.Sayf("For a resource, run `%s`, which says how to remove it.",
			advice.Bastide("doctor", advice.Env)),
	})
)
