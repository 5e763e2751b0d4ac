package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// firstPod runs a pod that needs nothing.
func (r *run) firstPod(ctx context.Context) (result, error) {
	got, err := r.runPod(ctx, r.pod("pod", kernelScript))
	if err != nil {
		return podFailure(problem.VerifyPod, "pod", err), err
	}
	return pass("pod", "it ran on %s", got.Spec.NodeName), nil
}

// dns asks from an ordinary pod, and from a tenant's: a sandbox finds Services in another way.
func (r *run) dns(ctx context.Context) []result {
	out := one(r.checkLookup(ctx, "dns", r.pod))
	if !hasTenants(r.Estate) {
		return out
	}
	const name = "dns of a tenant"
	namespace, err := r.scratchTenant()
	if err != nil {
		return append(out, notRun(name, err))
	}
	return append(out, r.checkLookup(ctx, name, r.tenantPods(namespace, 0)))
}

// checkLookup asks for the Service that each cluster has.
func (r *run) checkLookup(ctx context.Context, name string, build builder) result {
	var api core.Service
	if err := r.api.Get(ctx, kube.Services.In("default").Named("kubernetes"), &api); err != nil {
		return notRun(name, err)
	}
	got, err := r.runPod(ctx, build("dns", lookupScript, "kubernetes.default"))
	if err != nil {
		return notRun(name, err)
	}
	if answer := got.addresses(0); !slices.Equal(answer, []string{api.Spec.ClusterIP}) {
		return fail(problem.VerifyDNS, name, "a pod on %s got %s for kubernetes.default, and that Service has %s",
			got.Spec.NodeName, listed(answer), api.Spec.ClusterIP).
			withAdvice(advice.Say("look at CoreDNS in kube-system"))
	}
	return pass(name, "kubernetes.default is %s", api.Spec.ClusterIP)
}

// addresses are those that lookupScript has found for a name, by its position.
func (p report) addresses(i int) []string { return strings.Fields(p.values[strconv.Itoa(i)]) }

func listed(addresses []string) string {
	if len(addresses) == 0 {
		return "no address"
	}
	return strings.Join(addresses, ", ")
}

// service gets a page through a Service, from a pod on another node.
func (r *run) service(ctx context.Context) []result {
	const name = "service"
	s, err := r.server()
	if err != nil {
		return one(notRun(name, err))
	}
	if !slices.ContainsFunc(r.nodes, func(n core.Node) bool { return n.Name != s.Spec.NodeName && takesPods(n) }) {
		return one(notRun(name, &advisedError{"only " + s.Spec.NodeName + " is ready for pods", seeStatus}))
	}
	service := core.Service{ObjectMeta: meta.ObjectMeta{Name: s.Name},
		Spec: core.ServiceSpec{Selector: map[string]string{podLabel: s.Name},
			Ports: []core.ServicePort{{Port: int32(r.ports.server), TargetPort: intstr.FromInt32(int32(r.ports.server))}}}}
	if err := r.api.Create(ctx, kube.Services.In(s.Namespace).Path(), false, service, &service); err != nil {
		return one(notRun(name, err))
	}
	at := fmt.Sprintf("%s:%d", service.Spec.ClusterIP, r.ports.server)
	got, err := r.runPod(ctx, place(r.pod(name, fetchScript, at), core.NodeSelectorOpNotIn, s.Spec.NodeName))
	switch {
	case err != nil:
		return one(notRun(name, err))
	case got.values["page"] == s.word:
		return one(pass(name, "a pod on %s reached one on %s", got.Spec.NodeName, s.Spec.NodeName))
	}
	if err := r.stillServes(ctx, s); err != nil {
		return one(notRun(name, err))
	}
	return one(fail(problem.VerifyService, name, "a pod on %s did not get the page of one on %s at %s; it got %q",
		got.Spec.NodeName, s.Spec.NodeName, at, got.values["page"]))
}

// stillServes fails if a server has ended, for example by a drain.
func (r *run) stillServes(ctx context.Context, s server) error {
	var now core.Pod
	if err := r.api.Get(ctx, kube.Pods.In(s.Namespace).Named(s.Name), &now); err != nil {
		return err
	}
	if !reason.Ready(now) {
		return errors.New("the pod that had to answer has ended on " + s.Spec.NodeName)
	}
	return nil
}

func takesPods(n core.Node) bool { return !n.Spec.Unschedulable && kube.NodeOf(n).Ready }
