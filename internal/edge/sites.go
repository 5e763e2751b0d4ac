package edge

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"bastide/internal/estate"
	"bastide/internal/estate/ingress"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

const (
	// rolloutGrace is how long a host may be without a ready pod.
	rolloutGrace = 2 * time.Minute
	// sitePrefix keeps the alert about a host's application apart from that about its certificate.
	sitePrefix  = "the application of "
	sitesAtOnce = 8
	// mostFaults is how many faulty backends of a host are named.
	mostFaults = 5
)

// AboutSite says whether a problem is that of a host's application, and not of the edge itself.
func AboutSite(p problem.Problem) bool {
	return p.Cause == problem.PathOpen || p.InApplication
}

// State is the verdict on a host.
type State string

const (
	Served     State = "served"      // a request has reached its application
	NotChecked State = "not-checked" // its objects show no fault, and no request could confirm that
	Waiting    State = "waiting"     // it does not work yet, or its pods are being replaced
	Down       State = "down"
)

// Host is what a check has found out about a host.
type Host struct {
	Name  string
	State State
	Path  string // that was requested
	Why   string // empty if it is served

	Deployed bool // it is not served, although it has an application
}

// site is a host on its way through a check.
type site struct {
	estate.EdgeHost
	backends []backend
	visit    visit
	outage   *Outage // nil if it works, as far as is known
	unread   error   // why its faulty backends could not be examined
}

// asked returns the backends of the longest path that takes the request.
func (s site) asked() (all []backend) {
	request, err := url.Parse(s.visit.path)
	for _, b := range s.backends {
		switch {
		case err != nil || !b.plain() || !b.path.Covers(request.Path):
		case len(all) == 0 || b.path.Narrows(all[0].path):
			all = []backend{b}
		case b.path == all[0].path:
			all = append(all, b)
		}
	}
	return all
}

func faulty(all []backend) []backend { return slices.DeleteFunc(slices.Clone(all), backend.works) }

// sites finds out whether visitors get the hosts' applications. A request decides that where it can, and the objects
// decide it elsewhere and say why.
type sites struct {
	*Routing
	backendJudge
	estate  *estate.Estate
	api     *kube.Client
	visitor visitor
	served  servedRecord
}

// check asks all hosts at once. It makes further calls to Kubernetes only for those that fail.
func (s sites) check(ctx context.Context) ([]site, error) {
	all := make([]site, len(s.edge.NamedHosts()))
	var visits sync.WaitGroup
	for i, h := range s.edge.NamedHosts() {
		visits.Go(func() { all[i] = s.visit(ctx, h) })
	}
	visits.Wait()

	var group errgroup.Group
	group.SetLimit(sitesAtOnce)
	for i := range all {
		group.Go(func() error {
			all[i].outage, all[i].unread = s.explain(ctx, all[i])
			return nil
		})
	}
	return all, cmp.Or(group.Wait(), ctx.Err())
}

func (s sites) visit(ctx context.Context, h estate.EdgeHost) site {
	found := site{EdgeHost: h}
	if !s.applied(h) {
		return found
	}

	for _, t := range s.targets(h) {
		found.backends = append(found.backends, s.judge(h, t))
	}
	path, second := choosePath(h, found.backends, s.served.Hosts[h.Name])
	if len(found.backends) == 0 && h.HealthPath == "" {
		path = "/" // a provider in edge.traefik.args may have a route
	}
	found.visit = s.visitor.visit(ctx, h, path, second)

	// At a host with routes, Traefik 3.8 answers for the other paths itself, before bastide's routers can mark that.
	unrouted := len(found.backends) > 0 && len(found.asked()) == 0
	if unrouted && found.visit.succeeded() && found.visit.Status == http.StatusNotFound {
		found.visit.failure = "a request for " + found.visit.path + " finds no route"
	}
	return found
}

// explain is nil for a host that works, as far as is known.
func (s sites) explain(ctx context.Context, h site) (o *Outage, err error) {
	answeredAt, wasServed := s.served.Hosts[h.Name]
	asked := h.asked()

	// Without bastide's routers, the proxy's own 404 looks like that of an application.
	notFound := h.visit.Status == http.StatusNotFound
	// A working backend does not make up for the one at the path that was served.
	lostPath := wasServed && len(asked) > 0 && len(faulty(asked)) == len(asked) && h.visit.path == answeredAt
	// The route of a shorter path takes the requests of one that the proxy has dropped.
	maybeAnotherRoute := lostPath && h.HealthPath != ""

	switch {
	case wasServed && s.lostGateway():
		o = &Outage{why: "the edge's Gateway was deleted", advice: advice.Run(advice.Up(), "creates it")}
	case !s.applied(h.EdgeHost):
		return &Outage{}, nil
	case h.visit.succeeded() && !notFound && !maybeAnotherRoute:
		return nil, nil
	case len(h.backends) == 0:
		o = s.ofUnrouted(h.EdgeHost)
	case !slices.ContainsFunc(h.backends, backend.works):
		o, err = s.ofBackends(ctx, h.backends)
	case lostPath && h.visit.path != "", h.visit.failure != "" && len(faulty(asked)) > 0:
		o, err = s.ofBackends(ctx, faulty(asked))
	case h.visit.failure == "":
		return nil, nil
	default:
		return s.ofVisit(h.visit, asked, answeredAt != ""), nil
	}

	if o != nil {
		o.deployed = o.deployed || wasServed
	}
	return o, err
}

// addSite gives a host its verdict, and names its faulty backends.
func (r *Report) addSite(s site, now time.Time) {
	host := Host{Name: s.Name, State: Served, Path: s.visit.path}
	switch {
	case s.unread != nil:
		host.State = NotChecked
		host.Why = oneLine(s.unread.Error())
		r.addFailure(backendsGap+s.Name, s.unread, sitePrefix+s.Name)
	case s.outage != nil:
		host.State = r.addOutage(s, now)
		host.Why = cmp.Or(s.outage.why, "up has not applied its entry")
		host.Deployed = s.outage.deployed || s.outage.AnyNode
	case s.visit.unchecked != "":
		host.State, host.Why = NotChecked, s.visit.unchecked
	}
	r.Hosts = append(r.Hosts, host)

	var named []string
	for _, b := range faulty(s.backends) {
		inOutage := s.outage != nil && (b.absent || b.fault == s.outage.why)
		hasWarning := b.path.Match == ingress.Pattern // see UnservedIngresses
		if !inOutage && !hasWarning && !slices.Contains(named, b.fault) && len(named) < mostFaults {
			named = append(named, b.fault)
			r.add(problem.Problem{Subject: s.Name, What: s.Name + b.requestPath() + " does not reach its backend",
				Why: b.fault, Advice: b.advice}, false)
		}
	}
}

func (r *Report) addOutage(s site, now time.Time) State {
	o := *s.outage
	p := problem.Problem{Subject: sitePrefix + s.Name, Why: o.why, Advice: o.advice, InApplication: true}
	r.Outages[p.Subject] = o

	state := Waiting
	switch {
	case o.why == "":
		return state
	case o.deployed && now.Sub(o.since).Abs() >= rolloutGrace:
		p.What, state = s.Name+" is down", Down
	case o.deployed:
		p.What = s.Name + " is not ready, which is a problem if it lasts for two minutes"
	case o.AnyNode:
		p.What = s.Name + " does not work yet"
	case slices.ContainsFunc(s.backends, func(b backend) bool { return b.fault == o.why }):
		p.What = s.Name + " leads nowhere"
	default:
		p.What = s.Name + " has no application"
	}
	r.add(p, state == Down)
	return state
}
