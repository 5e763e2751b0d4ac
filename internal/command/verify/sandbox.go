package verify

import (
	"context"
	"errors"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// sandbox compares the kernel that a sandboxed pod sees with that of its node.
func (r *run) sandbox(ctx context.Context) []result {
	const name = "sandbox"
	p := r.pod(name, kernelScript)
	p.Spec.RuntimeClassName = new(estate.RuntimeGVisor)
	if hasTenants(r.Estate) {
		namespace, err := r.scratchTenant()
		if err != nil {
			return one(notRun(name, err))
		}
		p = r.tenantPods(namespace, 0)(name, kernelScript)
	}
	got, err := r.runPod(ctx, p)
	if err != nil {
		return one(podFailure(problem.VerifySandbox, name, err))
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
