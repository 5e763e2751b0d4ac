package edge

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/estate/ingress"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
)

// Outage explains a host that is not served.
type Outage struct {
	PodNodes []string // the node of each of its pods; empty for a pod that has none
	AnyNode  bool     // the objects show no fault, so any node on a request's way can be the reason

	deployed bool      // it was served, or the cluster shows that it has or had an application
	since    time.Time // when the grace began
	why      string    // empty if the plan says it
	advice   advice.Advice
}

// ofUnrouted explains a host without a route.
func (s sites) ofUnrouted(h estate.EdgeHost) *Outage {
	if h.Service != "" {
		return &Outage{deployed: true, why: "its HTTPRoute or the whole namespace " + h.RouteNamespace() + " was deleted",
			advice: advice.Sayf("run `%s`, which creates the route; if the namespace is gone, restore or deploy it first",
				advice.Up())}
	}

	o := &Outage{why: "no HTTPRoute or Ingress serves it",
		advice: advice.Say("deploy one, name its service in edge.hosts, or remove the host there")}
	for _, i := range s.unservedAt(h) {
		o.why = fmt.Sprintf("the edge does not serve its Ingress %s/%s", i.Namespace, i.Name)
		o.advice = advice.Say(IngressAdvice(s.estate))
		if metav1.HasLabel(i.ObjectMeta, ingress.Unserved) {
			o.advice = advice.Run(advice.Bastide("status", advice.Env, "--verbose"), `says why, under "action required"`)
		}
		o.deployed = o.deployed || (writtenByProxy(&i) && !s.hasOtherController(i))
	}
	return o
}

// ofBackends explains the faulty backend that was the last to go.
func (s sites) ofBackends(ctx context.Context, faulty []backend) (last *Outage, _ error) {
	for i, b := range faulty {
		if slices.ContainsFunc(faulty[:i], func(earlier backend) bool { return earlier.fault == b.fault }) {
			continue
		}
		o, err := s.ofBackend(ctx, b)
		if err != nil {
			return nil, err
		}
		if last == nil || (o.deployed && (!last.deployed || o.since.After(last.since))) {
			last = o
		}
	}
	return last, nil
}

func (s sites) ofBackend(ctx context.Context, b backend) (*Outage, error) {
	o := &Outage{why: b.fault, advice: b.advice}
	service := s.service(b.service)
	switch {
	case b.absent && service == nil:
		return s.ofMissingService(ctx, o, b.service)
	case b.absent:
		return s.ofPods(ctx, service, b.service)
	}

	// The proxy also rejects the routes of a host that waits for its first certificate.
	o.deployed = b.rejected == "" && slices.ContainsFunc(s.slicesOf(b.service), HasReadyEndpoint)
	return o, nil
}

// ofVisit explains a failed request that the objects do not explain.
func (s sites) ofVisit(v visit, asked []backend, hasAnswered bool) *Outage {
	if v.displaced {
		return &Outage{deployed: true, why: v.failure, advice: advice.Sayf(
			"remove secretName from each Ingress that `%s` lists with the port 443",
			advice.Kubectl("get", "ingresses", "--all-namespaces"))}
	}

	// Another status can be what an application has always said to this path.
	badGateway := v.Status == http.StatusBadGateway || v.Status == http.StatusGatewayTimeout
	o := &Outage{AnyNode: true, deployed: hasAnswered || badGateway, why: v.failure}
	if !hasAnswered && len(asked) > 0 {
		for _, slice := range s.slicesOf(asked[0].service) {
			o.noteWrites(slice.ObjectMeta)
		}
	}

	namespace, selector := s.edge.ProxyPods()
	logs := advice.Run(advice.Kubectl("logs", "--namespace", namespace, "--selector", selector),
		"shows the proxy's errors")
	if len(asked) > 0 && asked[0].service.Name != "" && v.Mark == "" {
		service := asked[0].service
		o.why += fmt.Sprintf(", although the Service %s has a ready pod", service)
		logs = advice.Sayf("read `%s`, and check that the Service's targetPort takes plain HTTP from the edge",
			advice.Kubectl("logs", "--namespace", service.Namespace, "service/"+service.Name))
	}
	o.advice = logs.And(advice.Say("to request another path, set healthPath for the host"))
	return o
}

// ofPods explains a Service without a ready pod.
func (s sites) ofPods(ctx context.Context, service *core.Service, b types.NamespacedName) (*Outage, error) {
	o := &Outage{why: fmt.Sprintf("the Service %s has no pod", b),
		advice: advice.Sayf("deploy the application, or scale it up; `%s` lists the workloads and their events",
			advice.Kubectl("get", "deployments,statefulsets,events", "--namespace", b.Namespace))}
	for _, slice := range s.slicesOf(b) {
		// Kubernetes empties the last slice of a Service and keeps it, so its generation shows that there were pods.
		o.deployed = o.deployed || len(slice.Endpoints) > 0 || slice.Generation > 1
		o.noteWrites(slice.ObjectMeta)
	}
	if len(service.Spec.Selector) == 0 {
		return o, nil
	}
	selector := labels.Set(service.Spec.Selector).String()
	pods, err := s.api.List[core.Pod](ctx, kube.In(b.Namespace), kube.WithLabels(selector))
	pods = slices.DeleteFunc(pods, kube.Finished)
	if len(pods) == 0 {
		return o, err
	}
	o.deployed = true
	o.why = fmt.Sprintf("the Service %s has no ready pod", b)
	if why := reason.OfPods(ctx, s.api, pods); why != "" {
		o.why += ": " + why
	}
	o.advice = advice.Run(advice.Kubectl("describe", "pods", "--namespace", b.Namespace, "--selector", selector),
		"shows why")
	var starts []*metav1.Time
	for _, p := range pods {
		o.PodNodes = append(o.PodNodes, p.Spec.NodeName)
		starts = append(starts, cmp.Or(p.Status.StartTime, &p.CreationTimestamp))
	}
	o.noteChange(slices.MinFunc(starts, func(a, b *metav1.Time) int { return a.Compare(b.Time) }))
	if !slices.ContainsFunc(pods, func(p core.Pod) bool { return !crashLoops(p) }) {
		o.since = time.Time{} // each restart writes the slice, and would begin the grace again
	}
	return o, nil
}

// crashLoops is true once the pauses between a container's starts add up to the grace.
func crashLoops(p core.Pod) bool {
	return slices.ContainsFunc(p.Status.ContainerStatuses, func(c core.ContainerStatus) bool {
		return c.RestartCount >= 4 && c.State.Waiting != nil && c.State.Waiting.Reason == "CrashLoopBackOff"
	})
}

// ofMissingService looks for a workload of the same name, because a deleted Service leaves no other trace.
func (s sites) ofMissingService(ctx context.Context, o *Outage, b types.NamespacedName) (*Outage, error) {
	for _, resource := range []kube.Resource{kube.Deployments, kube.StatefulSets} {
		found, err := s.api.ListAs[metav1.PartialObjectMetadata](ctx, resource.In(b.Namespace))
		if err != nil && !apierrors.IsNotFound(err) {
			return nil, err
		}
		for _, w := range found { // a backend's name can be any text, so it goes into no path
			if w.Name == b.Name {
				o.deployed = true
				o.since = w.CreationTimestamp.Time
				return o, nil
			}
		}
	}
	return o, nil
}

func (o *Outage) noteChange(at *metav1.Time) {
	if at != nil && at.After(o.since) {
		o.since = at.Time
	}
}

func (o *Outage) noteWrites(object metav1.ObjectMeta) {
	for _, write := range object.ManagedFields {
		o.noteChange(write.Time)
	}
}
