package edge

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/poll"
)

const (
	subjectEdge = "the edge"
	// forHealthChecks is how long the load balancer gets to notice a new proxy.
	forHealthChecks = 15 * time.Second
)

// checkEntrance finds out why no request has reached the edge. A person's own network can be the reason, so that
// alone is a problem only for a pod that has reached the edge before.
func (c Check) checkEntrance(ctx context.Context, s sites, all []site, report *Report) {
	failed := slices.IndexFunc(all, func(h site) bool { return h.visit.unreached() })
	if failed < 0 || slices.ContainsFunc(all, func(h site) bool { return h.visit.Chain != nil }) {
		return
	}

	namespace, _ := s.edge.ProxyPods()
	p := problem.Problem{Subject: subjectEdge, What: "all hosts are down",
		Advice: advice.Run(advice.Kubectl("get", "pods,services,events", "--namespace", namespace), "shows the proxy")}

	dead, err := c.balancerIsDead(ctx, s)
	switch {
	case dead:
		p.Why = "no node passes the health check of the edge's load balancer"
		p.Advice = p.Advice.And(advice.Sayf("if that is ready, `%s` makes the cloud controller set the servers again",
			advice.Kubectl("annotate", "service", "--all", "--namespace", estate.EdgeNamespace, "--overwrite",
				"bastide/resync="+time.Now().UTC().Format("20060102T1504"))))
	case c.InPod && s.served.FromPod && !c.reachesAgain(ctx, all[failed]):
		p.Why = "maintain in the cluster gets " + all[failed].visit.unchecked
	case err != nil:
		report.addFailure(balancerGap, err, subjectEdge)
	}

	if p.Why == "" {
		if s.served.FromPod {
			report.Gaps.DoubtSubjects(subjectEdge)
		}
		return
	}

	report.add(p, true)
	report.Outages[subjectEdge] = Outage{AnyNode: true}
	for i, h := range report.Hosts {
		if h.State == NotChecked {
			report.Hosts[i].State, report.Hosts[i].Why = Down, p.Why
		}
	}
}

// reachesAgain makes one more connection, so that a moment's loss of packets wakes nobody.
func (c Check) reachesAgain(ctx context.Context, h site) bool {
	_ = poll.Sleep(ctx, c.Pace.Retry)
	ctx, cancel := context.WithTimeout(ctx, c.Pace.Connect)
	defer cancel()

	conn, err := connect(ctx, c.Entrances, h.Name)
	if err == nil {
		_ = conn.NetConn().Close()
	}
	return err == nil
}

// balancerIsDead asks Scaleway whether the edge's load balancer is without a working server.
func (c Check) balancerIsDead(ctx context.Context, s sites) (bool, error) {
	// Simulated nodes have no stand-in for Cilium's proxy, so there it counts only once a host has answered.
	answered := cmp.Or(slices.Collect(maps.Values(s.served.Hosts))...) != ""
	if c.Cloud == nil || s.estate.Public() || (s.edge.Proxy == estate.ProxyCilium && !answered) {
		return false, nil
	}

	var changed Outage
	proxy := types.NamespacedName{Namespace: estate.EdgeNamespace, Name: estate.EdgeName}
	if service := s.service(proxy); service != nil {
		if len(service.Status.LoadBalancer.Ingress) == 0 { // see checkBalancers
			return false, nil
		}
		changed.noteWrites(service.ObjectMeta)
	}
	for _, slice := range s.slicesOf(proxy) {
		if HasReadyEndpoint(slice) {
			changed.noteWrites(slice.ObjectMeta)
		}
	}
	if time.Since(changed.since).Abs() < forHealthChecks {
		return false, nil
	}

	servers, err := c.Cloud.Balanced(ctx)
	return err == nil && servers != nil && !slices.Contains(slices.Collect(maps.Values(servers)), true), err
}
