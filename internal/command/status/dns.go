package status

import (
	"cmp"
	"context"
	"slices"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	discovery "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/edge"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// dnsGrace is how long the DNS pods may take to become ready. up, restore and a reboot can end before they are.
const dnsGrace = 2 * time.Minute

// dnsOutage is what Kubernetes knows about a cluster's DNS that has no ready endpoint.
type dnsOutage struct {
	noService    bool
	noDeployment bool
	scaledToZero bool
	selector     string    // the Service's pod selector
	why          string    // why a pod is not ready, if that is known
	changed      time.Time // the last event after which the pods need time
}

// readDNS returns the DNS outage, or nil if the Service kube-dns has a ready endpoint. A healthy cluster costs one
// call.
func readDNS(ctx context.Context, connect func() (*kube.Client, error)) (*dnsOutage, error) {
	api, err := connect()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	all, err := api.List[discovery.EndpointSlice](ctx, kube.In("kube-system"),
		kube.WithLabels(discovery.LabelServiceName+"=kube-dns"))
	if err != nil {
		return nil, err
	}

	if slices.ContainsFunc(all, edge.HasReadyEndpoint) {
		return nil, nil
	}
	return explainDNS(ctx, api)
}

// explainDNS reads the Deployment, the Service and the pods, to find out why DNS has no ready endpoint.
func explainDNS(ctx context.Context, api *kube.Client) (*dnsOutage, error) {
	var deployment apps.Deployment
	err := api.Get(ctx, kube.Deployments.In("kube-system").Named("coredns"), &deployment)
	noDeployment := apierrors.IsNotFound(err)
	if err != nil && !noDeployment {
		return nil, err
	}

	replicas := deployment.Spec.Replicas
	o := &dnsOutage{noDeployment: noDeployment, scaledToZero: replicas != nil && *replicas == 0}
	o.noteChange(deployment.CreationTimestamp.Time)

	var service core.Service
	err = api.Get(ctx, kube.Services.In("kube-system").Named("kube-dns"), &service)
	if apierrors.IsNotFound(err) {
		o.noService = true
		return o, nil
	}
	if err != nil {
		return nil, err
	}
	o.noteChange(service.CreationTimestamp.Time)
	o.selector = cmp.Or(labels.Set(service.Spec.Selector).String(), "k8s-app=kube-dns")

	pods, err := api.List[core.Pod](ctx, kube.In("kube-system"), kube.WithLabels(o.selector))
	if err != nil {
		return nil, err
	}

	for _, p := range pods {
		o.noteChange(p.CreationTimestamp.Time)
		for _, c := range p.Status.Conditions {
			o.noteChange(c.LastTransitionTime.Time)
		}
	}
	o.why = reason.OfPods(ctx, api, pods)
	return o, nil
}

func (o *dnsOutage) noteChange(at time.Time) {
	if at.After(o.changed) {
		o.changed = at
	}
}

// removed reports whether DNS was deleted or scaled to zero, and so will not recover by itself.
func (o *dnsOutage) removed() bool { return o.noService || o.noDeployment || o.scaledToZero }

// takeDNS records an outage, unless DNS might just be starting. If Talos does not install CoreDNS, the cluster has its
// own DNS, whose objects may have other names.
func (st *Status) takeDNS(o *dnsOutage, installedByTalos bool, now time.Time) {
	if o.noService && !installedByTalos {
		return
	}

	o.noDeployment = o.noDeployment && installedByTalos
	for _, k := range st.Kubernetes { // the pods may have waited for this node
		for _, c := range k.Object.Status.Conditions {
			if k.Ready && c.Type == core.NodeReady {
				o.noteChange(c.LastTransitionTime.Time)
			}
		}
	}

	if !o.removed() && now.Sub(o.changed).Abs() < dnsGrace {
		st.Gaps.DoubtCauses(problem.DNSDown)
		st.Pending = append(st.Pending,
			"the cluster's DNS has no ready pod yet; that is a problem if it lasts for two minutes")
		return
	}

	st.dnsOutage = o
}

// dns adds the outage of the cluster's DNS.
func (j *judge) dns() {
	o := j.dnsOutage
	if o == nil {
		return
	}

	f := newFinding(rankRest, problem.DNSDown, subjectDNS, "the cluster has no DNS, so pods cannot resolve names")
	kubectl := advice.Kubectl("--namespace", "kube-system")
	switch {
	case o.noService || o.noDeployment:
		f.Why = "the Deployment kube-system/coredns is gone"
		if o.noService {
			f.Why = "the Service kube-system/kube-dns is gone"
		}
		j.runTalosctl(f, "prints its manifest; apply that object with kubectl", "get", "manifests", "-o", "yaml")
	case o.scaledToZero:
		f.Why = "CoreDNS is scaled to 0"
		f.run(kubectl.With("scale", "deployment/coredns", "--replicas", "2"), "starts it")
	default:
		f.Why = cmp.Or(o.why, "the Service kube-system/kube-dns has no ready pod")
		f.run(kubectl.With("describe", "replicasets,pods", "--selector", o.selector), "shows why")
	}

	j.add(f, when(!o.removed(), cmp.Or(j.stopped, j.noWorker)))
}
