package problem

import "bastide/internal/outcome/advice"

// What verify finds with pods in the running cluster. Each of its checks has one cause.
var (
	VerifyPod = define(Entry{
		Name:     "verify-pod",
		Topic:    OfVerify,
		Severity: Critical,
		Meaning:  "The cluster accepted a pod that needs nothing, but did not run it in time.",
		Do: advice.Sayf("Read the reason in the message, and run `%s` to see whether the nodes are ready.",
			advice.Bastide("status", advice.Env)),
	})

	VerifyDNS = define(Entry{
		Name:     "verify-dns",
		Topic:    OfVerify,
		Severity: Critical,
		Meaning:  "A pod got no address, or a wrong one, for the Service `kubernetes.default`.",
		Do: advice.Sayf("Look at the pods of CoreDNS with `%s`.",
			advice.Kubectl("--namespace", "kube-system", "get", "pods")),
	})

	VerifyService = define(Entry{
		Name:     "verify-service",
		Topic:    OfVerify,
		Severity: Critical,
		Meaning:  "A pod did not reach a pod on another node through a Service.",
		Do: advice.Sayf("Run `%s` to see whether the nodes and the network plug-in are ready. Check your own "+
			"network policies too.",
			advice.Bastide("status", advice.Env)),
	})

	VerifyVolume = define(Entry{
		Name:     "verify-volume",
		Topic:    OfVerify,
		Severity: Critical,
		Meaning:  "A pod did not get a new volume in time, or could not write to it.",
		Do: advice.Sayf("Read the reason in the message, and run `%s` to see whether the storage driver is "+
			"ready.",
			advice.Bastide("status", advice.Env)),
	})

	VerifyEdge = define(Entry{
		Name:     "verify-edge",
		Topic:    OfVerify,
		Severity: Critical,
		Meaning: "The edge has no address, does not answer for a host, or has no valid certificate for it. Or " +
			"DNS gives a pod other addresses for the host than those of the edge.",
		Do: advice.Say("Follow the message. See [HTTPS](https.md)."),
	})

	VerifySandbox = define(Entry{
		Name:     "verify-sandbox",
		Topic:    OfVerify,
		Severity: Critical,
		Meaning: "A sandboxed pod did not start, or it sees the kernel of its node, so that no sandbox protects " +
			"the node.",
		Do: advice.Say("Read the reason in the message, and check the handler of the RuntimeClass that it " +
			"names."),
	})

	VerifyTenants = define(Entry{
		Name:     "verify-tenants",
		Topic:    OfVerify,
		Severity: Critical,
		Meaning: "A policy for tenants is not in force, a tenant's pod reached something that should be closed " +
			"to it, or that pod did not start.",
		Do: advice.Sayf("Run `%s`, which restores the policies. If Cilium only audits them, first remove "+
			"`policyAuditMode` from `addons.cilium.values`.",
			advice.Up()),
	})

	VerifyCleanUp = define(Entry{
		Name:     "verify-clean-up",
		Topic:    OfVerify,
		Severity: Warning,
		Meaning: "`verify` could not remove a pod, a namespace or a volume that it, or a run that was killed, " +
			"had created.",
		Do: advice.Sayf("Run `%s` again. If a volume stays at Scaleway, `%s` says how to delete it.",
			advice.Bastide("verify", advice.Env),
			advice.Bastide("doctor", advice.Env)),
	})

	VerifyNotRun = define(Entry{
		Name:     "verify-not-run",
		Topic:    OfVerify,
		Severity: Warning,
		Meaning: "A check found no evidence for a pass or a failure, for example because the nodes cannot pull " +
			"its image.",
		Do: advice.Sayf("Correct what the message names, and run `%s` again.",
			advice.Bastide("verify", advice.Env)),
	})
)
