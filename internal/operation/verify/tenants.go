package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/operation/verify/policies"
	"bastide/internal/outcome/problem"
)

// tenantsAtOnce is how many of the file's tenants have pods of a run at the same time.
const tenantsAtOnce = 3

func hasTenants(e *estate.Estate) bool { return e.Tenants != nil }

// openTenant creates a namespace as a user would who adds a tenant by its label.
func (r *run) openTenant(ctx context.Context, letter string) (string, error) {
	name := r.namespace() + "-" + letter
	if err := r.open(ctx, name, map[string]string{estate.TenantLabel: "verify"}); err != nil {
		return name, err
	}
	return name, r.api.Post(ctx, "/apis/networking.k8s.io/v1/namespaces/"+name+"/networkpolicies", tenant.OwnNamespace(name))
}

// tenantPods makes pods for a tenant's namespace, which other runs may use too.
func (r *run) tenantPods(namespace string, round int) builder {
	return func(name, script string, args ...string) *core.Pod {
		p := r.plainPod(namespace, fmt.Sprintf("%s-%s-%d", r.namespace(), name, round), script, args...)
		p.Spec.RuntimeClassName = &r.Estate.Tenants.Runtime
		p.Spec.Tolerations = tenant.Tolerations(r.Estate)
		p.Spec.NodeSelector = map[string]string{estate.TenantNodeLabel: "true"}
		if slices.Contains(r.Estate.Tenants.Names(), namespace) { // it can have a quota
			p.Spec.Containers[0].Resources = policies.Resources()
		}
		return p
	}
}

// subject is a tenant whose ways are tried.
type subject struct {
	namespace string
	title     string // of its results; empty if it is only another's target
	pod       builder

	policies []result // of the checks that need no pod
	server   server
	ways     []way
	reached  report // by its pod
	err      error  // why it has no server, or no report
}

// tenants tries the closed ways of each tenant of the file, since each has its own policy, and those of a namespace
// that has only the label.
func (r *run) tenants(ctx context.Context) (out []result) {
	own, err := r.tenantA()
	if err != nil {
		return one(notRun("tenants", err))
	}
	others := r.Estate.Tenants.Names()
	titled := true
	if len(others) == 0 {
		second, err := r.openTenant(ctx, "b")
		if err != nil {
			return one(notRun("tenants", err))
		}
		others, titled = []string{second}, false
	}
	for i, names := range slices.Collect(slices.Chunk(others, tenantsAtOnce)) {
		all := []*subject{{namespace: own, pod: r.tenantPods(own, i)}}
		if i == 0 {
			all[0].title = "a new tenant: "
		}
		for _, name := range names {
			s := &subject{namespace: name, pod: r.tenantPods(name, i)}
			all = append(all, s)
			if titled {
				s.title = "tenant " + name + ": "
			}
		}
		out = append(out, r.round(ctx, i, all)...)
	}
	if r.noPods != nil {
		out = append(out, notRun("tenants", r.noPods))
	}
	return out
}

func each(all []*subject, do func(int, *subject)) {
	var running sync.WaitGroup
	for i, s := range all {
		running.Go(func() { do(i, s) })
	}
	running.Wait()
}

// round tries the policies of some tenants, and then their ways. An ordinary pod tries the same targets before and after them.
func (r *run) round(ctx context.Context, n int, all []*subject) []result {
	each(all, func(_ int, s *subject) {
		if s.title != "" {
			s.policies = r.tryPolicies(ctx, s)
		}
	})
	if r.noPods != nil {
		var out []result
		for _, s := range all {
			out = append(out, s.policies...)
		}
		return out
	}
	each(all, func(_ int, s *subject) { s.server, s.err = r.serve(ctx, s.pod) })
	var targets []string
	for i, s := range all {
		if s.err == nil && s.title != "" {
			s.ways = r.ways(ctx, s, all[(i+1)%len(all)])
		}
		for _, w := range s.ways {
			if w.owner == nil {
				targets = append(targets, w.targets...)
			}
		}
	}
	slices.Sort(targets)
	targets = slices.Compact(targets)
	before := r.control(ctx, fmt.Sprint("before-", n), targets)
	each(all, func(_ int, s *subject) {
		if s.err == nil {
			s.reached, s.err = r.try(ctx, s)
		}
	})
	after := r.control(ctx, fmt.Sprint("after-", n), targets)
	found := make([][]result, len(all))
	each(all, func(i int, s *subject) {
		if s.title != "" {
			found[i] = r.judge(ctx, s, before, after)
		}
		if s.server.Pod != nil {
			_ = r.api.Delete(ctx, in(s.namespace, "pods/"+s.server.Name)) // it makes room; the end of the run deletes all pods
		}
	})
	return slices.Concat(found...)
}

// try runs a tenant's pod on the node of its server.
func (r *run) try(ctx context.Context, s *subject) (report, error) {
	targets := []string{s.server.address}
	for _, w := range s.ways {
		targets = append(targets, w.targets...)
	}
	p := s.pod("reach", reachScript, targets...)
	if i := slices.IndexFunc(r.nodes, func(n core.Node) bool { return n.Name == s.server.Spec.NodeName }); i >= 0 {
		p.Spec.NodeSelector[core.LabelHostname] = r.nodes[i].Labels[core.LabelHostname]
	}
	return r.ask(ctx, p)
}

// connected says whether a pod has reached its first target before and after the others.
func (p report) connected() bool { return p.says["before"] == "open" && p.says["after"] == "open" }

// control says why a target has not answered an ordinary pod; nil if it has.
type control func(target string) error

func (r *run) control(ctx context.Context, name string, targets []string) control {
	if len(targets) == 0 {
		return func(string) error { return errors.New("no ordinary pod has tried it") }
	}
	s, err := r.server()
	var got report
	if err == nil {
		got, err = r.ask(ctx, r.pod(name, reachScript, append([]string{s.address}, targets...)...))
	}
	return func(target string) error {
		if err == nil && got.says[target] != "open" {
			return errors.New(target + " does not answer an ordinary pod either")
		}
		return err
	}
}

func (r *run) judge(ctx context.Context, s *subject, before, after control) []result {
	out := s.policies
	if s.err != nil {
		return append(out, podFailure(problem.VerifyTenants, s.title+"network", s.err))
	}
	for _, w := range s.ways {
		name := s.title + string(w.name)
		if w.unsent.IsValid() {
			out = append(out, r.verdictOfCilium(ctx, name, s.server.Pod, w.unsent))
		} else {
			out = append(out, judgeWay(name, s.reached, w, before, after))
		}
	}
	return out
}

// judgeWay needs no control for an open way. A closed one needs a pod with a network, and targets that answer.
func judgeWay(name string, got report, w way, before, after control) result {
	if open := slices.DeleteFunc(slices.Clone(w.targets), func(t string) bool { return got.says[t] != "open" }); len(open) > 0 {
		return fail(problem.VerifyTenants, name, "open: a pod on %s reached %s", got.Spec.NodeName, listed(open)).
			withAdvice(restorePolicies)
	}
	switch {
	case w.unknown != nil:
		return notRun(name, w.unknown)
	case !got.connected():
		return notRun(name, errors.New("the tenant's pod did not reach a pod of its own namespace either"))
	case w.owner != nil && !w.owner.reached.connected(): // ordinary pods are shut out of a tenant
		return notRun(name, errors.New("the pod of "+w.owner.namespace+" does not answer its own namespace either"))
	}
	for _, t := range w.targets {
		if got.says[t] != "closed" {
			return notRun(name, errors.New("the tenant's pod says nothing of "+t))
		}
		if w.owner != nil {
			return pass(name, "closed: %s, which answers only its own namespace", t)
		}
		for _, c := range []control{before, after} {
			if err := c(t); err != nil {
				return notRun(name, err)
			}
		}
	}
	return pass(name, "closed: %s, which an ordinary pod reaches", listed(w.targets))
}
