package estate

import (
	"slices"

	"bastide/internal/outcome/advice"
)

// KataWarning says why pods of the RuntimeClass kata would stay Pending. It returns nothing if a node can run them,
// if there is no such class, or if the file acknowledges the warning.
func KataWarning(e *Estate, live NodeLabels) (_ Problem, found bool) {
	all := slices.DeleteFunc(kataWarnings(e, live), e.accepts)
	if len(all) == 0 {
		return Problem{}, false
	}
	return all[0], true
}

// kataWarnings returns at most one warning. If tenants may name Kata, only their pools count, since they get no other.
func kataWarnings(e *Estate, live NodeLabels) Problems {
	if !e.Addons.Sandbox.On() {
		return nil
	}
	pools := poolsWithSandbox(e, RuntimeKata)
	why := "so no node can run Kata, and its pods stay Pending"
	if t := e.Tenants; t != nil && slices.Contains(e.TenantRuntimes(), RuntimeKata) {
		pools = slices.DeleteFunc(pools, func(p Pool) bool { return !slices.Contains(t.Pools, p.Name) })
		why = "so no node of the tenants can run Kata, and their pods that ask for it stay Pending"
	}
	able := SandboxPools(e, RuntimeKata, live)
	if len(pools) == 0 || slices.ContainsFunc(pools, func(p Pool) bool { return slices.Contains(able, p.Name) }) {
		return nil
	}

	// A pool with the label in the file is the nearest to working.
	p := pools[max(0, slices.IndexFunc(pools, func(p Pool) bool { return saysKVM(p.Labels) }))]
	section := "controlPlane"
	if i := slices.IndexFunc(e.Pools, func(q Pool) bool { return q.Name == p.Name }); i >= 0 {
		section = indexed("pools", i)
	}
	const label = KVMLabel + `: "yes"`
	switch {
	case !saysKVM(p.Labels):
		return Problems{newWarning(about(section+".labels", RuntimeKata), "has no "+label, why,
			"if the type has /dev/kvm, add "+label+" to the labels; otherwise remove the extension "+KataExtension)}
	case p.most() == 0:
		return Problems{newWarning(about(section+".count", RuntimeKata), "is 0", why,
			"write `count: 1` in the pool "+p.Name)}
	}
	return Problems{newWarning(about(section+".labels", RuntimeKata+"/unapplied"),
		"has "+label+", but the nodes do not", why, advice.Run(advice.Up(), "labels them").Text)}
}
