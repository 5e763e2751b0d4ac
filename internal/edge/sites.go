package edge

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
	discovery "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

const (
	// rolloutGrace is how long a host may be without a ready pod.
	rolloutGrace = 2 * time.Minute
	// sitePrefix keeps the alert about a host's application apart from that about its certificate.
	sitePrefix  = "the application of "
	sitesAtOnce = 8
)

// AboutSite says whether a problem is that of a host's application, and not of the edge itself.
func AboutSite(p problem.Problem) bool {
	return p.Cause == problem.HostUnserved && strings.HasPrefix(p.Subject, sitePrefix)
}

// Outage is a host without a ready endpoint.
type Outage struct {
	PodNodes []string // the node of each of its pods; empty for a pod that has none

	deployed bool      // the cluster shows that it has or had an application
	since    time.Time // when the grace began
	why      string    // empty if checkServices or the plan says it
	advice   advice.Advice
}

// sites finds out whether the hosts have ready pods.
type sites struct {
	routing
	api      *kube.Client
	services []core.Service
}

// check adds the hosts without a ready endpoint to a report. It makes calls only for those.
func (s sites) check(ctx context.Context, hosts []estate.EdgeHost, now time.Time, report *Report) error {
	outages := make([]*Outage, len(hosts))
	var group errgroup.Group
	group.SetLimit(sitesAtOnce)
	for i, h := range hosts {
		group.Go(func() (err error) {
			outages[i], err = s.ofHost(ctx, h)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	report.Outages = map[string]Outage{}
	for i, o := range outages {
		if o == nil {
			continue
		}
		host := hosts[i].Name
		p := problem.Problem{Subject: sitePrefix + host, What: host + " has no application", Why: o.why, Advice: o.advice}
		report.Outages[p.Subject] = *o
		failed := o.deployed && now.Sub(o.since).Abs() >= rolloutGrace
		if failed {
			p.What = host + " is down"
		} else if o.deployed {
			p.What = host + " is not ready, which is a problem if it lasts for two minutes"
		}
		if o.why != "" {
			report.add(p, failed)
		}
	}
	return nil
}

// ofHost is nil for a host that is served.
func (s sites) ofHost(ctx context.Context, h estate.EdgeHost) (*Outage, error) {
	backends, routed := s.backends(h)
	switch {
	case !s.applied(h):
		return &Outage{}, nil
	case !routed && h.Service != "":
		return &Outage{deployed: true, why: "its HTTPRoute or the whole namespace " + h.RouteNamespace() + " was deleted",
			advice: advice.Sayf("run `%s`, which creates the route; if the namespace is gone, restore or deploy it first",
				advice.Up())}, nil
	case !routed:
		return &Outage{why: "no HTTPRoute or Ingress serves it",
			advice: advice.Say("deploy one, or name its service in edge.hosts")}, nil
	case slices.ContainsFunc(backends, s.ready):
		return nil, nil
	}
	var last *Outage // of the Service that was the last to go
	for i, b := range backends {
		if slices.Contains(backends[:i], b) {
			continue
		}
		o, err := s.ofService(ctx, h, b)
		if err != nil {
			return nil, err
		}
		if last == nil || o.deployed && (!last.deployed || o.since.After(last.since)) {
			last = o
		}
	}
	return last, nil
}

func (s sites) service(b types.NamespacedName) *core.Service {
	for i, o := range s.services {
		if o.Namespace == b.Namespace && o.Name == b.Name {
			return &s.services[i]
		}
	}
	return nil
}

func (s sites) slicesOf(b types.NamespacedName) (all []discovery.EndpointSlice) {
	for _, o := range s.endpoints {
		if o.Namespace == b.Namespace && o.Labels[discovery.LabelServiceName] == b.Name {
			all = append(all, o)
		}
	}
	return all
}

func (s sites) ready(b types.NamespacedName) bool {
	service := s.service(b)
	return service != nil &&
		(service.Spec.Type == core.ServiceTypeExternalName || slices.ContainsFunc(s.slicesOf(b), HasReadyEndpoint))
}

// HasReadyEndpoint says whether a proxy finds an address in a slice.
func HasReadyEndpoint(s discovery.EndpointSlice) bool {
	return slices.ContainsFunc(s.Endpoints, func(e discovery.Endpoint) bool {
		return e.Conditions.Ready == nil || *e.Conditions.Ready
	})
}

// ofService explains a backend that is not ready.
func (s sites) ofService(ctx context.Context, h estate.EdgeHost, b types.NamespacedName) (*Outage, error) {
	service := s.service(b)
	if service == nil {
		return s.ofMissingService(ctx, h, b)
	}
	o := &Outage{why: fmt.Sprintf("the Service %s has no pod", b),
		advice: advice.Sayf("deploy the application, or scale it up; `%s` shows what is there",
			advice.Kubectl("get", "deployments,statefulsets,events", "--namespace", b.Namespace))}
	for _, slice := range s.slicesOf(b) {
		// Kubernetes empties the last slice of a Service and keeps it, so its generation shows that there were pods.
		o.deployed = o.deployed || len(slice.Endpoints) > 0 || slice.Generation > 1
		for _, write := range slice.ManagedFields {
			o.noteChange(write.Time)
		}
	}
	if len(service.Spec.Selector) == 0 {
		return o, nil
	}
	selector := labels.Set(service.Spec.Selector).String()
	pods, err := kube.List[core.Pod](ctx, s.api, "/api/v1/namespaces/"+b.Namespace+"/pods",
		url.Values{"labelSelector": {selector}})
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
func (s sites) ofMissingService(ctx context.Context, h estate.EdgeHost, b types.NamespacedName) (*Outage, error) {
	o := &Outage{why: fmt.Sprintf("there is no Service %s", b), advice: advice.Say("create it, or correct the route")}
	for _, kind := range []string{"deployments", "statefulsets"} {
		found, err := kube.List[metav1.PartialObjectMetadata](ctx, s.api,
			"/apis/apps/v1/namespaces/"+b.Namespace+"/"+kind, nil)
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
	if h.Service != "" {
		o.why = ""
	}
	return o, nil
}

func (o *Outage) noteChange(at *metav1.Time) {
	if at != nil && at.After(o.since) {
		o.since = at.Time
	}
}
