package verify

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/command/output"
	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/poll/once"
)

// check is a group of results that --check can choose.
type check struct {
	name             string
	needs            string // what the file must have for the check to apply; it is shown in a refusal
	applies          func(*estate.Estate) bool
	run              func(*run, context.Context) []result
	worksWithoutPods bool // a part of it works without pods
	needsOnlyAPI     bool // a part of it needs only the API server, so it works even where no container runs
}

func always(*estate.Estate) bool { return true }

// checks is the table of all checks. The first has no function: it runs one pod alone, and tells whether pods work at
// all. The others then run at the same time.
var checks = []check{
	{name: "pod", applies: always},
	{name: "dns", applies: always, run: (*run).dns},
	{name: "service", needs: "two nodes", applies: func(e *estate.Estate) bool {
		return len(e.PossibleNodes()) > 1
	}, run: (*run).service},
	{name: "volume", needs: "addons.storage", applies: func(e *estate.Estate) bool {
		return e.Addons.Storage.On()
	}, run: (*run).volume},
	{name: "edge", needs: "edge.hosts", applies: func(e *estate.Estate) bool {
		return e.Edge.Serves()
	}, run: (*run).edge, worksWithoutPods: true},
	{name: "sandbox", needs: "tenants or addons.sandbox", applies: func(e *estate.Estate) bool {
		return hasTenants(e) || e.Addons.Sandbox.On()
	}, run: (*run).sandbox},
	{name: "tenants", needs: "tenants", applies: hasTenants, run: (*run).tenants, needsOnlyAPI: true},
}

// pace has the times of a run.
type pace struct {
	poll      time.Duration // between two readings of a pod, at most
	retry     time.Duration // between two tries in a pod
	heartbeat time.Duration // between two heartbeats
	abandoned time.Duration // without a heartbeat, after which a run counts as killed
	provision time.Duration // for Scaleway to create or delete a volume
}

type ports struct{ server, https, kubelet, api uint16 }

// run is one verification.
type run struct {
	Options
	Estate     *estate.Estate
	addresses  output.Addresses
	external   edge.External
	checkHosts func(context.Context) (edge.Report, error)
	api        *kube.Client
	policies   policyChecker // nil without tenants
	notice     func(string)
	volumeAt   func(ctx context.Context, name string) (id string, err error) // empty if Scaleway has no such volume
	pace       pace
	ports      ports

	id            string
	nodes         []core.Node
	noPods        error                  // why the first pod gave no result
	server        func() (server, error) // starts an ordinary pod that serves a page, once
	scratchTenant func() (string, error) // creates a tenant's namespace for this run, once
}

// verify runs the checks, and removes what it has created.
func (r *run) verify(ctx context.Context, chosen []check) (results []result, err error) {
	if r.nodes, err = r.api.List[core.Node](ctx); err != nil {
		return nil, outcome.CannotTell("no check could run", "", seeStatus).Because(err)
	}
	r.id = strings.ToLower(rand.Text()[:8])
	uninterrupted, end := context.WithCancel(context.WithoutCancel(ctx))
	var beating, sweeping sync.WaitGroup
	defer beating.Wait()
	defer end()
	var unswept error
	err = r.createNamespace(ctx, r.namespace(), map[string]string{"pod-security.kubernetes.io/enforce": "restricted"})
	if err != nil {
		err = outcome.CannotTell("no check could run", "", seeStatus).Because(err)
	} else {
		r.notice("running pods in the namespace " + r.namespace())
		beating.Go(func() { r.sendHeartbeats(uninterrupted) })
		sweeping.Go(func() { unswept = r.removeAbandoned(ctx) })
		results = r.runChecks(ctx, chosen)
	}
	if ctx.Err() != nil {
		r.notice("removing " + r.namespace() + "; after another Ctrl-C, the next run does that")
	}
	left := r.remove(uninterrupted, r.id)
	sweeping.Wait()
	switch {
	case ctx.Err() != nil:
		if left != nil {
			r.notice(r.namespace() + " is not removed yet: " + kube.Why(left))
		}
		return nil, context.Cause(ctx)
	case left != nil || unswept != nil:
		failure := fail(problem.VerifyCleanUp, "clean-up", "%s", errors.Join(left, unswept))
		results = append(results, failure.withAdvice(advice.Sayf("run `%s` again", advice.Bastide("verify", advice.Env))))
	}
	return results, err
}

// runChecks runs the chosen checks, and returns their results in the order of the table.
func (r *run) runChecks(ctx context.Context, chosen []check) []result {
	r.server = once.Values(func() (server, error) {
		if r.noPods != nil {
			return server{}, r.noPods
		}
		return r.serve(ctx, r.pod)
	})
	r.scratchTenant = once.Values(func() (string, error) { return r.createTenant(ctx, "a") })
	found := make([][]result, len(chosen))
	var running sync.WaitGroup
	silent := false
	for i, c := range chosen {
		switch {
		case c.run == nil:
			first, err := r.firstPod(ctx)
			found[i] = one(first)
			silent = errors.Is(err, errSilent)
			if err != nil {
				r.noPods = errors.New("the check pod did not pass")
			}
		case r.noPods != nil && !c.needsOnlyAPI && (silent || !c.worksWithoutPods):
			// nodes that run no containers run no proxy either
			found[i] = one(notRun(c.name, r.noPods))
		default:
			running.Go(func() { found[i] = c.run(r, ctx) })
		}
	}
	running.Wait()
	return slices.Concat(found...)
}
