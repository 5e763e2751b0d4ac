package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	core "k8s.io/api/core/v1"

	"bastide/internal/command/verify/policies"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/outcome/problem"
)

// tenantsAtOnce is how many of the file's tenants have pods of a run at the same time.
const tenantsAtOnce = 3

func hasTenants(e *estate.Estate) bool { return e.Tenants != nil }

// createTenant creates a namespace as a user would who adds a tenant by its label.
func (r *run) createTenant(ctx context.Context, letter string) (string, error) {
	name := r.namespace() + "-" + letter
	if err := r.createNamespace(ctx, name, map[string]string{estate.TenantLabel: "verify"}); err != nil {
		return name, err
	}
	if err := r.policies.Equip(ctx, name); err != nil {
		return name, err
	}
	return name,
		r.api.Post(ctx, kube.NetworkPolicies.In(name).Path(), tenant.OwnNamespace(name))
}

// tenantPods makes pods for a tenant's namespace, which other runs may use too.
func (r *run) tenantPods(namespace string, round int) builder {
	return func(name, script string, args ...string) *core.Pod {
		p := r.plainPod(namespace, fmt.Sprintf("%s-%s-%d", r.namespace(), name, round), script, args...)
		p.Spec.RuntimeClassName = &r.Estate.Tenants.Runtime
		p.Spec.Tolerations = tenant.Tolerations(r.Estate)
		p.Spec.NodeSelector = map[string]string{estate.TenantNodeLabel: "true"}
		if t := r.Estate.Tenants; t.Quota != nil || slices.Contains(t.Names(), namespace) { // it can have a quota
			p.Spec.Containers[0].Resources = policies.Resources()
		}
		return p
	}
}

// checkedTenant is a tenant whose isolation is being checked.
type checkedTenant struct {
	namespace string
	title     string // of its results; empty if it is only another's target
	pod       builder

	policies []result // of the checks that need no pod
	server   server
	ways     []way
	reached  report // by its pod
	err      error  // why it has no server, or no report
}

// tenants checks the isolation of each tenant of the file, since each has its own policy. It also checks a new
// namespace that has only the tenants' label.
func (r *run) tenants(ctx context.Context) (out []result) {
	own, err := r.scratchTenant()
	if err != nil {
		return one(notRun("tenants", err))
	}
	others := r.Estate.Tenants.Names()
	titled := true
	if len(others) == 0 {
		second, err := r.createTenant(ctx, "b")
		if err != nil {
			return one(notRun("tenants", err))
		}
		others, titled = []string{second}, false
	}
	for i, names := range slices.Collect(slices.Chunk(others, tenantsAtOnce)) {
		all := []*checkedTenant{{namespace: own, pod: r.tenantPods(own, i)}}
		if i == 0 {
			all[0].title = "a new tenant: "
		}
		for _, name := range names {
			s := &checkedTenant{namespace: name, pod: r.tenantPods(name, i)}
			all = append(all, s)
			if titled {
				s.title = "tenant " + name + ": "
			}
		}
		out = append(out, r.checkTenants(ctx, i, all)...)
	}
	if r.noPods != nil {
		out = append(out, notRun("tenants", r.noPods))
	}
	return out
}

// forEachTenant calls do for all tenants at the same time, and waits.
func forEachTenant(all []*checkedTenant, do func(int, *checkedTenant)) {
	var running sync.WaitGroup
	for i, s := range all {
		running.Go(func() { do(i, s) })
	}
	running.Wait()
}

// checkTenants tries the policies of some tenants, and then their ways. An ordinary pod tries the same targets before
// and after them.
func (r *run) checkTenants(ctx context.Context, n int, all []*checkedTenant) []result {
	forEachTenant(all, func(_ int, s *checkedTenant) {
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
	forEachTenant(all, func(_ int, s *checkedTenant) { s.server, s.err = r.serve(ctx, s.pod) })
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
	before := r.runControl(ctx, fmt.Sprint("before-", n), targets)
	forEachTenant(all, func(_ int, s *checkedTenant) {
		if s.err == nil {
			s.reached, s.err = r.connectFromTenant(ctx, s)
		}
	})
	after := r.runControl(ctx, fmt.Sprint("after-", n), targets)
	found := make([][]result, len(all))
	forEachTenant(all, func(i int, s *checkedTenant) {
		if s.title != "" {
			found[i] = r.judge(ctx, s, before, after)
		}
		if s.server.Pod != nil {
			// it makes room; the end of the run deletes all pods
			_ = r.api.Delete(ctx, kube.Pods.In(s.namespace).Named(s.server.Name))
		}
	})
	return slices.Concat(found...)
}

// connectFromTenant runs a tenant's pod that connects to all targets. It runs on the node of the tenant's server,
// because that node is one of the targets.
func (r *run) connectFromTenant(ctx context.Context, s *checkedTenant) (report, error) {
	targets := []string{s.server.address}
	for _, w := range s.ways {
		targets = append(targets, w.targets...)
	}
	p := s.pod("reach", reachScript, targets...)
	if i := slices.IndexFunc(r.nodes, func(n core.Node) bool { return n.Name == s.server.Spec.NodeName }); i >= 0 {
		p.Spec.NodeSelector[core.LabelHostname] = r.nodes[i].Labels[core.LabelHostname]
	}
	return r.runPod(ctx, p)
}

// connected says whether a pod has reached its first target before and after the others.
func (p report) connected() bool { return p.values["before"] == "open" && p.values["after"] == "open" }

// control is the control experiment for a closed way. It returns nil if an ordinary pod has reached the target. Without
// that, a tenant's failed connection could mean that the target is down.
type control func(target string) error

// runControl lets an ordinary pod connect to the targets.
func (r *run) runControl(ctx context.Context, name string, targets []string) control {
	if len(targets) == 0 {
		return func(string) error { return errors.New("no ordinary pod has tried it") }
	}
	s, err := r.server()
	var got report
	if err == nil {
		got, err = r.runPod(ctx, r.pod(name, reachScript, append([]string{s.address}, targets...)...))
	}
	return func(target string) error {
		if err == nil && got.values[target] != "open" {
			return errors.New(target + " does not answer an ordinary pod either")
		}
		return err
	}
}

// judge gives the results of a tenant: those of its policies, and one for each way that should be closed.
func (r *run) judge(ctx context.Context, s *checkedTenant, before, after control) []result {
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

// judgeWay fails if the tenant's pod has reached a target. It passes only if that pod had a working network, and the
// targets answered a pod that may reach them.
func judgeWay(name string, got report, w way, before, after control) result {
	open := slices.DeleteFunc(slices.Clone(w.targets), func(t string) bool { return got.values[t] != "open" })
	if len(open) > 0 {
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
		if got.values[t] != "closed" {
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
