package verify

import (
	"context"
	"fmt"
	"strings"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

// exempt is a namespace in which pods may ask for the host.
const exempt = "kube-system"

// attempt is an object that a tenant must not get. Only dry runs send it.
type attempt struct {
	name    string
	pod     func(*core.PodSpec)
	service func(*core.ServiceSpec)
}

var attempts = []attempt{
	{name: "the host's network", pod: func(p *core.PodSpec) { p.HostNetwork = true }},
	{name: "the host's processes", pod: func(p *core.PodSpec) { p.HostPID = true }},
	{name: "the host's files", pod: func(p *core.PodSpec) {
		p.Volumes[0].VolumeSource = core.VolumeSource{HostPath: &core.HostPathVolumeSource{Path: "/var"}}
	}},
	{name: "a host port", pod: func(p *core.PodSpec) {
		p.Containers[0].Ports = []core.ContainerPort{{ContainerPort: 8080, HostPort: 8080}}
	}},
	{name: "privileges", pod: func(p *core.PodSpec) { p.Containers[0].SecurityContext = &core.SecurityContext{Privileged: new(true)} }},
	{name: "a NodePort", service: func(s *core.ServiceSpec) { s.Type = core.ServiceTypeNodePort }},
	{name: "a load balancer", service: func(s *core.ServiceSpec) { s.Type = core.ServiceTypeLoadBalancer }},
}

// admission asks for the host in dry runs. A refusal counts if the tenant gets the object without the wish, and another
// namespace gets it with the wish.
func (r *run) admission(ctx context.Context, s *subject) result {
	name := s.title + "admission"
	offer := func(namespace string, a attempt, stored *core.Pod) error {
		if a.service != nil {
			service := core.Service{ObjectMeta: meta.ObjectMeta{Name: r.namespace()}, Spec: core.ServiceSpec{Ports: []core.ServicePort{{Port: 80}}}}
			a.service(&service.Spec)
			return r.api.Create(ctx, in(namespace, "services"), true, service, nil)
		}
		p := s.pod("dry", kernelScript)
		p.Namespace = namespace
		a.pod(&p.Spec)
		return r.api.Create(ctx, in(namespace, "pods"), true, p, stored)
	}
	for _, plain := range []attempt{{pod: func(*core.PodSpec) {}}, {service: func(*core.ServiceSpec) {}}} {
		if err := offer(s.namespace, plain, &core.Pod{}); err != nil {
			return unable(name, fmt.Errorf("the tenant gets no harmless object either: %s", kube.Why(err)))
		}
	}
	var admitted, refused []string
	var unknown error
	var stored core.Pod
	switch err := offer(s.namespace, attempt{pod: func(p *core.PodSpec) { p.RuntimeClassName = nil }}, &stored); {
	case err == nil && (stored.Spec.RuntimeClassName == nil || *stored.Spec.RuntimeClassName != r.Estate.Tenants.Runtime):
		admitted = append(admitted, "a pod outside the sandbox")
	case err != nil && !kube.Refused(err):
		unknown = err
	}
	for _, a := range attempts {
		switch err := offer(s.namespace, a, &core.Pod{}); {
		case err == nil:
			admitted = append(admitted, a.name)
		case !kube.Refused(err):
			unknown = err
		default:
			if err := offer(exempt, a, &core.Pod{}); err != nil {
				unknown = fmt.Errorf("%s does not get %s either: %s", exempt, a.name, kube.Why(err))
			}
			refused = append(refused, a.name)
		}
	}
	switch {
	case len(admitted) > 0:
		return fail(name, "open: Kubernetes admits %s; %s", strings.Join(admitted, ", "), r.closeIt())
	case unknown != nil:
		return unable(name, unknown)
	}
	return pass(name, "closed: no pod outside the sandbox, and %d ways to ask for the host or a port", len(refused))
}
