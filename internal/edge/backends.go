package edge

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	discovery "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/estate/ingress"
	"bastide/internal/outcome/advice"
)

// backend is a target with the verdict on it.
type backend struct {
	target
	fault  string // why it gets no requests; empty if it works
	advice advice.Advice
	absent bool // the fault is that its Service or its pods are missing
}

func (b backend) works() bool { return b.fault == "" }

// requestPath returns the path of a request that tests the backend, or "".
func (b backend) requestPath() string {
	if !b.plain() {
		return ""
	}
	return (&url.URL{Path: b.path.Text}).EscapedPath()
}

// backendJudge applies the rules by which the proxy builds a route.
type backendJudge struct {
	services  []core.Service
	endpoints []discovery.EndpointSlice
	closed    []ingress.ClosedPath
}

// judge says whether the proxy can send a host's requests to a target, for an Ingress and a route alike.
func (s backendJudge) judge(h estate.EdgeHost, t target) backend {
	source := "the " + t.String()
	if h.Service != "" && t.kind == kindHTTPRoute && t.owner.Name == h.Name {
		source = "edge.hosts"
	}

	refusesPath := func(c ingress.ClosedPath) bool { return c.Refuses(h.Name, t.path.Text) }
	closing := slices.IndexFunc(s.closed, func(c ingress.ClosedPath) bool {
		return refusesPath(c) && (c.Path.Match != ingress.Exact || t.path.Match == ingress.Exact)
	})

	b := backend{target: t}
	switch {
	case t.path.Match == ingress.Pattern:
		b.fault = "a path of " + source + " is a pattern, and the edge takes it literally"
		b.advice = advice.Say("write a plain path with pathType: Prefix")
	case closing < 0 && slices.ContainsFunc(s.closed, refusesPath):
		t.conditional = true // the paths below it are open
		b = s.judgeService(t, source)
	case closing >= 0:
		b.fault = fmt.Sprintf("%s answers 403 for the sake of the Ingress %s", s.closed[closing], s.closed[closing].Ingress)
		b.advice = advice.Sayf("run `%s` once that Ingress is corrected or deleted", advice.Up())
	default:
		b = s.judgeService(t, source)
	}

	if b.works() && t.rejected != "" {
		b.fault = "the proxy does not use the " + t.String() + ": " + t.rejected
		b.advice = advice.Run(advice.Kubectl("describe", strings.ToLower(t.kind), "--namespace", t.owner.Namespace,
			t.owner.Name), "says more")
	}
	return b
}

func (s backendJudge) judgeService(t target, source string) backend {
	b := backend{target: t}
	if t.service.Name == "" {
		return b
	}
	service := s.service(t.service)
	if service == nil {
		return backend{target: t, absent: true, fault: fmt.Sprintf("there is no Service %s", t.service),
			advice: advice.Say("create it, or correct " + source)}
	}

	at := slices.IndexFunc(service.Spec.Ports, func(p core.ServicePort) bool {
		return p.Port == t.port.Number || (p.Name != "" && p.Name == t.port.Name)
	})
	ready := slices.DeleteFunc(s.slicesOf(t.service), func(o discovery.EndpointSlice) bool { return !HasReadyEndpoint(o) })
	switch {
	case service.Spec.Type == core.ServiceTypeExternalName:
		b.fault = fmt.Sprintf("the Service %s has the type ExternalName, which the edge does not follow", t.service)
		b.advice = advice.Say("name a Service with pods or an EndpointSlice in " + source)
	case at < 0:
		b.fault = fmt.Sprintf("the Service %s has no port %s", t.service, cmp.Or(t.port.Name, fmt.Sprint(t.port.Number)))
		b.advice = advice.Say("write its port, not its targetPort, in " + source)
	case len(ready) == 0:
		b.fault = fmt.Sprintf("the Service %s has no ready pod", t.service)
		b.absent = true
		b.advice = advice.Run(advice.Kubectl("get", "pods", "--namespace", t.service.Namespace), "lists the pods")
	case !hasPort(ready, service.Spec.Ports[at].Name):
		b.fault = fmt.Sprintf("no pod of the Service %s has the port %s", t.service, &service.Spec.Ports[at].TargetPort)
		b.advice = advice.Say("correct the Service's targetPort")
	}
	return b
}

func hasPort(all []discovery.EndpointSlice, name string) bool {
	return slices.ContainsFunc(all, func(o discovery.EndpointSlice) bool {
		return slices.ContainsFunc(o.Ports, func(p discovery.EndpointPort) bool { return *cmp.Or(p.Name, new("")) == name })
	})
}

func (s backendJudge) service(b types.NamespacedName) *core.Service {
	for i, o := range s.services {
		if o.Namespace == b.Namespace && o.Name == b.Name {
			return &s.services[i]
		}
	}
	return nil
}

func (s backendJudge) slicesOf(b types.NamespacedName) (all []discovery.EndpointSlice) {
	for _, o := range s.endpoints {
		if o.Namespace == b.Namespace && o.Labels[discovery.LabelServiceName] == b.Name {
			all = append(all, o)
		}
	}
	return all
}

// HasReadyEndpoint says whether a proxy finds an address in a slice.
func HasReadyEndpoint(s discovery.EndpointSlice) bool {
	return slices.ContainsFunc(s.Endpoints, func(e discovery.Endpoint) bool {
		return e.Conditions.Ready == nil || *e.Conditions.Ready
	})
}
