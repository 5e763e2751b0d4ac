package edge

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// Report says what the hosts of the edge lack. Each problem has the cause problem.HostUnserved.
type Report struct {
	Failed  []problem.Problem // waiting does not help, or has not helped
	Pending []problem.Problem // these may yet succeed
	All     []problem.Problem // both kinds: first the load balancer, then certificates, then Services

	Certificates []Certificate // those that are valid

	Outages map[string]Outage // by the subject of their problem
	Unsure  []string          // hosts that were served, and whose records could not be checked
}

func (r *Report) add(p problem.Problem, failed bool) {
	p.Cause = problem.HostUnserved
	r.All = append(r.All, p)
	if failed {
		r.Failed = append(r.Failed, p)
	} else {
		r.Pending = append(r.Pending, p)
	}
}

// Lines has a line for each problem of a report, and one for the error of CheckHosts.
func Lines(report Report, unread error) []string {
	var lines []string
	for _, p := range report.All {
		lines = append(lines, p.String())
	}
	if unread != nil {
		lines = append(lines, "could not check the certificates of the edge: "+unread.Error())
	}
	return lines
}

// CheckHosts asks the cluster why hosts are not served. It only reads, and does not connect if the estate has no hosts.
func CheckHosts(ctx context.Context, connect func() (*kube.Client, error), external External) (Report, error) {
	e := external.Estate
	if !e.Edge.Serves() {
		return Report{}, nil
	}
	api, err := connect()
	if err != nil {
		return Report{}, err
	}
	defer api.Close()
	o := orders{now: time.Now()}
	var services []core.Service
	const in = "/v1/namespaces/" + estate.EdgeNamespace
	group, together := errgroup.WithContext(ctx)
	for path, into := range map[string]*[]object{
		"/apis/cert-manager.io/v1/clusterissuers":         &o.issuers,
		"/apis/cert-manager.io" + in + "/certificates":    &o.certificates,
		"/apis/acme.cert-manager.io" + in + "/orders":     &o.orders,
		"/apis/acme.cert-manager.io" + in + "/challenges": &o.challenges,
	} {
		group.Go(func() (err error) {
			*into, err = kube.List[object](together, api, path, nil)
			if apierrors.IsNotFound(err) { // up has yet to install cert-manager
				return nil
			}
			return err
		})
	}
	group.Go(func() (err error) {
		services, err = kube.List[core.Service](together, api, "/api/v1/services", nil)
		return err
	})
	records := external.Check(together)
	var routes routing
	routes.read(together, group, api, e)
	if err := group.Wait(); err != nil {
		return Report{}, err
	}
	report := Report{Certificates: o.valid(e.Edge.Hosts)}
	report.checkBalancers(ctx, api, services)
	report.checkCertificates(report.checkRecords(e.Edge.Hosts, records, o), o)
	report.checkServices(e.Edge.Hosts, services)
	err = sites{routes, api, services}.check(ctx, e.Edge.Hosts, o.now, &report)
	return report, err
}

// Ordering says whether cert-manager is working on a certificate that a host lacks, apart from some hosts.
func Ordering(ctx context.Context, api *kube.Client, except []string) (bool, error) {
	const path = "/apis/cert-manager.io/v1/namespaces/" + estate.EdgeNamespace + "/certificates"
	all, err := kube.List[object](ctx, api, path, nil)
	all = slices.DeleteFunc(all, func(c object) bool { return slices.Contains(except, c.Metadata.Name) })
	return slices.ContainsFunc(all, func(c object) bool { return recentlyOrdered(c, time.Now()) }), err
}

// forNewBalancer is how long the cloud controller may warn about a new load balancer, which it does while one starts.
const forNewBalancer = 10 * time.Minute

// checkBalancers finds a load balancer of the edge that the cloud controller has not created.
func (r *Report) checkBalancers(ctx context.Context, api *kube.Client, services []core.Service) {
	for _, s := range services {
		wanted := s.Namespace == estate.EdgeNamespace && s.Spec.Type == core.ServiceTypeLoadBalancer
		if !wanted || len(s.Status.LoadBalancer.Ingress) > 0 {
			continue
		}
		describe := advice.Kubectl("describe", "service", "--namespace", estate.EdgeNamespace, s.Name)
		warning := reason.Warning(ctx, api, reason.About{Namespace: s.Namespace, UID: s.UID})
		failed := warning != "" && time.Since(s.CreationTimestamp.Time) > forNewBalancer
		r.add(problem.Problem{
			Subject: "the edge",
			What:    "the edge has no load balancer yet",
			Why:     cmp.Or(warning, "the cloud controller is creating it"),
			Advice:  advice.Sayf("`%s` shows how far it is", describe),
		}, failed)
	}
}

// checkServices finds hosts whose Service is missing. That is no failure, because it may come later, such as from git.
func (r *Report) checkServices(hosts []estate.EdgeHost, services []core.Service) {
	for _, h := range hosts {
		b, named := h.Backend()
		if !named {
			continue
		}
		p := problem.Problem{Subject: h.Name, What: h.Name + " leads nowhere"}
		isService := func(s core.Service) bool { return s.Namespace == b.Namespace && s.Name == b.Name }
		isPort := func(port core.ServicePort) bool { return int(port.Port) == b.Port }
		i := slices.IndexFunc(services, isService)
		switch {
		case i < 0:
			p.Why = fmt.Sprintf("there is no Service %s/%s", b.Namespace, b.Name)
			p.Advice = advice.Say("create it, or correct edge.hosts")
		case !slices.ContainsFunc(services[i].Spec.Ports, isPort):
			p.Why = fmt.Sprintf("the Service %s/%s has no port %d", b.Namespace, b.Name, b.Port)
			p.Advice = advice.Say("write its port, not its targetPort, in edge.hosts")
		default:
			continue
		}
		r.add(p, false)
	}
}
