package edge

import (
	"cmp"
	"context"
	"crypto/x509"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// Report says what the hosts of the edge lack.
type Report struct {
	Failed  []problem.Problem // waiting does not help, or has not helped
	Pending []problem.Problem // these may yet succeed
	All     []problem.Problem // both kinds: first the load balancer, then certificates, then Services

	Hosts        []Host        // in the order of the file, with the wildcards last
	Certificates []Certificate // those that are valid

	Outages map[string]Outage // by the subject of their problem
	Gaps    problem.Gaps      // what could not be checked

	MemoryUnread error // why the record of the served hosts could not be read
}

func (r *Report) add(p problem.Problem, failed bool) {
	p.Cause = cmp.Or(p.Cause, problem.HostUnserved)
	r.All = append(r.All, p)
	if failed {
		r.Failed = append(r.Failed, p)
	} else {
		r.Pending = append(r.Pending, p)
	}
}

// These are the names of a report's gaps.
const (
	ordersGap   = "the certificate orders"
	balancerGap = "the edge's load balancer"
	recordGap   = "the DNS record of " // and a host
	backendsGap = "the backends of "   // likewise
)

// GapNames lists the parts of CheckHosts that can fail on their own.
func GapNames(e *estate.Estate) []string {
	names := []string{ordersGap, balancerGap}
	for _, h := range e.Edge.Hosts {
		names = append(names, recordGap+h.Name, backendsGap+h.Name)
	}
	return names
}

// addFailure records a failed reading, which hides the problems of some subjects.
func (r *Report) addFailure(name string, err error, subjects ...string) {
	r.Gaps = append(r.Gaps, problem.Gap{Name: name, Err: err, Subjects: subjects})
}

// Lines has a line for each problem and each failed reading of a report, and one for the error of CheckHosts.
func Lines(report Report, unread error) []string {
	var lines []string
	for _, p := range report.All {
		lines = append(lines, p.String())
	}
	for _, gap := range report.Gaps.Failures() {
		lines = append(lines, gap.Problem().Text())
	}
	if unread != nil {
		lines = append(lines, "could not check the hosts of the edge: "+unread.Error())
	}
	return lines
}

// Check is what CheckHosts needs besides the cluster.
type Check struct {
	External
	Entrances []netip.AddrPort // where the edge takes HTTPS
	Pace      Pace
	Cloud     Cloud  // optional
	Memory    Memory // optional
	ReadOnly  bool   // it adds nothing to the memory
	InPod     bool   // it runs in the maintain pod
}

// CheckHosts asks the edge for each host, and the cluster why one is not served. It changes nothing but the memory, and
// does not connect if the estate has no hosts. An error means that no host was checked; the report lists smaller gaps.
func CheckHosts(ctx context.Context, connect func() (*kube.Client, error), c Check) (Report, error) {
	e := c.Estate
	if !e.Edge.Serves() {
		return Report{}, nil
	}
	api, err := connect()
	if err != nil {
		return Report{}, err
	}
	defer api.Close()

	read, err := c.read(ctx, api)
	if err != nil {
		return Report{}, err
	}
	report := Report{Certificates: read.orders.valid(e.Edge.Hosts), Outages: map[string]Outage{}}
	report.checkBalancers(ctx, api, read.backends.services)
	read.orders.pointed = read.served.current(read.routing).Pointed
	report.checkCertificates(report.checkRecords(e.Edge.Hosts, read.records, read.orders), read.orders)
	report.checkProtectedPaths(read.routing)

	roots := sync.OnceValue(func() *x509.CertPool { return Roots(e) })
	s := sites{Routing: read.routing, backendJudge: read.backends, estate: e, api: api,
		served: read.served.current(read.routing), visitor: visitor{c.Entrances, c.Pace, roots, report.Certificates}}
	all, err := s.check(ctx)
	if err != nil {
		return report, err
	}

	for _, h := range all {
		report.addSite(h, read.orders.now)
		mayBeFailing := s.served.Failing[h.Name] || read.servedUnread != nil
		if mayBeFailing && h.visit.blocked() {
			report.Gaps.DoubtSubjects(sitePrefix + h.Name)
		}
	}
	for _, h := range e.Edge.Wildcards() {
		report.Hosts = append(report.Hosts, Host{Name: h.Name, State: NotChecked, Why: "a wildcard has no page to request"})
	}
	c.checkEntrance(ctx, s, all, &report)

	report.MemoryUnread = read.servedUnread
	if err := c.remember(ctx, read, all); err != nil {
		report.addMemoryError(err, read.servedUnread != nil)
	}
	return report, nil
}

// addMemoryError is a failure if it keeps a host that is down from being told from one that has never worked.
func (r *Report) addMemoryError(err error, unread bool) {
	p := problem.Problem{Subject: subjectEdge, What: "could not keep track of the hosts that were served",
		Why: oneLine(err.Error())}

	at := slices.IndexFunc(r.Hosts, func(h Host) bool {
		o := r.Outages[sitePrefix+h.Name]
		return unread && o.why != "" && !o.deployed
	})
	if at >= 0 {
		p.InApplication = true
		p.Subject = sitePrefix + r.Hosts[at].Name
		p.What = r.Hosts[at].Name + " is not served, and the bucket does not tell whether it ever was"
		p.Advice = r.Outages[p.Subject].advice
	}
	r.add(p, at >= 0)
}

// reading is all that a check reads before it asks the edge.
type reading struct {
	orders   orders
	routing  *Routing
	backends backendJudge
	records  []Record

	served       servedRecord
	servedUnread error
}

func (c Check) read(ctx context.Context, api *kube.Client) (*reading, error) {
	records := make(chan []Record, 1)
	go func() { records <- c.Check(ctx) }()

	r, err := c.readObjects(ctx, api)
	if err == nil {
		r.records = <-records
	}
	return r, err
}

// The resources of cert-manager.
var (
	clusterIssuers   = kube.NewResource("cert-manager.io/v1", "clusterissuers")
	edgeIssuers      = kube.NewResource("cert-manager.io/v1", "issuers").In(estate.EdgeNamespace)
	edgeCertificates = kube.NewResource("cert-manager.io/v1", "certificates").In(estate.EdgeNamespace)
	edgeOrders       = kube.NewResource("acme.cert-manager.io/v1", "orders").In(estate.EdgeNamespace)
	edgeChallenges   = kube.NewResource("acme.cert-manager.io/v1", "challenges").In(estate.EdgeNamespace)
)

func (c Check) readObjects(ctx context.Context, api *kube.Client) (*reading, error) {
	r := &reading{orders: orders{now: time.Now()}}

	// These only explain why a certificate is missing, so the hosts are checked without them.
	var details errgroup.Group
	details.Go(listInto(ctx, api, &r.orders.issuers, clusterIssuers))
	if slices.ContainsFunc(c.Estate.Edge.Hosts, func(h estate.EdgeHost) bool { return h.Issuer != "" }) {
		details.Go(listInto(ctx, api, &r.orders.ownIssuers, edgeIssuers))
	}
	details.Go(listInto(ctx, api, &r.orders.orders, edgeOrders))
	details.Go(listInto(ctx, api, &r.orders.challenges, edgeChallenges))

	group, ctx := errgroup.WithContext(ctx)
	group.Go(listInto(ctx, api, &r.orders.certificates, edgeCertificates))
	group.Go(listInto(ctx, api, &r.backends.services, kube.Services))
	group.Go(listInto(ctx, api, &r.backends.endpoints, kube.EndpointSlices))
	group.Go(func() (err error) {
		r.routing, err = ReadRouting(ctx, api, c.Estate)
		if err == nil {
			r.backends.closed = r.routing.Closed()
		}
		return err
	})
	group.Go(func() error {
		r.served, r.servedUnread = readServed(ctx, c.Memory)
		return nil
	})

	r.orders.unread = details.Wait()
	return r, group.Wait()
}

// remember adds the hosts that work to the memory.
func (c Check) remember(ctx context.Context, read *reading, all []site) error {
	if c.ReadOnly || read.servedUnread != nil {
		return read.servedUnread
	}

	served := read.served.current(read.routing)
	for _, record := range read.records {
		if record.Host.Issuer != "" && record.leadsHere() {
			served.Pointed[record.Host.Name] = true
		}
	}

	for _, h := range all {
		if h.unread != nil {
			continue
		}

		if h.outage != nil && (h.outage.AnyNode || h.visit.displaced) {
			served.Failing[h.Name] = true
		} else if !h.visit.blocked() {
			delete(served.Failing, h.Name)
		}

		_, known := served.Hosts[h.Name]
		switch {
		case h.outage != nil:
		case h.visit.succeeded():
			served.Hosts[h.Name] = h.visit.path
			served.FromPod = served.FromPod || c.InPod
		case !known && h.visit.unchecked != noCertificate:
			served.Hosts[h.Name] = ""
		}
	}
	return served.write(ctx, c.Memory, read.served)
}

// Ordering says whether cert-manager is working on a certificate that a host lacks, apart from some hosts.
func Ordering(ctx context.Context, api *kube.Client, except []string) (bool, error) {
	all, err := api.ListAs[object](ctx, edgeCertificates)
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
			Subject: subjectEdge,
			What:    "the edge has no load balancer yet",
			Why:     cmp.Or(warning, "the cloud controller is creating it"),
			Advice:  advice.Sayf("`%s` shows how far it is", describe),
		}, failed)
	}
}
