package verify

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// sandbox runs a pod in each sandbox that a pool offers. The first result is that of the default one.
func (r *run) sandbox(ctx context.Context) []result {
	first, other := estate.RuntimeGVisor, estate.RuntimeKata
	if hasTenants(r.Estate) && r.Estate.Tenants.Runtime == other {
		first, other = other, first
	}
	var more []result
	var running sync.WaitGroup
	running.Go(func() { more = r.otherSandbox(ctx, other) })
	found := r.trySandbox(ctx, "sandbox", first, hasTenants(r.Estate))
	running.Wait()
	return append(found, more...)
}

// otherSandbox tries the sandbox that is not the default, if a pool offers it. It uses a tenant's pod where it can.
func (r *run) otherSandbox(ctx context.Context, runtime string) []result {
	name := "sandbox " + runtime
	live := estate.NodeLabels{}
	for _, n := range r.nodes {
		live[n.Name] = n.Labels
	}
	if w, found := estate.KataWarning(r.Estate, live); found && runtime == estate.RuntimeKata {
		why := w
		why.Hint = ""
		return one(notRun(name, &advisedError{why.Error(), advice.Say(w.Hint)}))
	}
	offering := estate.SandboxPools(r.Estate, runtime, live)
	if len(offering) == 0 {
		return nil
	}
	withNodes := slices.DeleteFunc(slices.Clone(offering), func(pool string) bool {
		return len(live.OfPool(r.Estate, pool)) == 0
	})
	if len(withNodes) == 0 { // a pod would make the autoscaler order a server
		return one(notRun(name, &advisedError{"the pool " + offering[0] + " has no node at the moment",
			advice.Sayf("run `%s` again while it has one", advice.Bastide("verify", advice.Env))}))
	}
	asTenant := hasTenants(r.Estate) && slices.ContainsFunc(withNodes, func(pool string) bool {
		return slices.Contains(r.Estate.Tenants.Pools, pool)
	})
	return r.trySandbox(ctx, name, runtime, asTenant)
}

// trySandbox compares the kernel that a sandboxed pod sees with that of its node.
func (r *run) trySandbox(ctx context.Context, name, runtime string, asTenant bool) []result {
	build := r.pod
	if asTenant {
		namespace, err := r.scratchTenant()
		if err != nil {
			return one(notRun(name, err))
		}
		build = r.tenantPods(namespace, 0)
	}
	p := build(strings.ReplaceAll(name, " ", "-"), kernelScript)
	p.Spec.RuntimeClassName = &runtime
	got, err := r.runPod(ctx, p)
	if err != nil {
		failure := podFailure(problem.VerifySandbox, name, err)
		if runtime == estate.RuntimeKata && failure.code() == outcome.Failed {
			failure = failure.withAdvice(advice.Say("check that each node with the label " + estate.KVMLabel +
				" has /dev/kvm, and runs an image with " + estate.KataExtension))
		}
		return one(failure)
	}
	var node core.Node
	if err := r.api.Get(ctx, kube.Nodes.Named(got.Spec.NodeName), &node); err != nil {
		return one(notRun(name, err))
	}
	inside, outside := got.values["kernel"], node.Status.NodeInfo.KernelVersion
	switch {
	case slices.Contains([]string{inside, outside}, ""):
		return one(notRun(name, errors.New("the pod or "+node.Name+" does not name its kernel")))
	case inside == outside:
		return one(fail(problem.VerifySandbox, name, "a pod of the class %s has the kernel of %s, %s",
			*p.Spec.RuntimeClassName, node.Name, inside).withAdvice(advice.Say("see the handler of that RuntimeClass")))
	}
	return one(pass(name, "a pod of the class %s has the kernel %s, and %s has %s", *p.Spec.RuntimeClassName, inside,
		node.Name, outside))
}
