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

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/operation/output"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// check is a group of results that --check can choose.
type check struct {
	name    string
	needs   string // of the file
	asked   func(*estate.Estate) bool
	run     func(*run, context.Context) []result
	outside bool // a part of it works without pods
	inAPI   bool // a part of it needs only the API server, so it works even where no container runs
}

func always(*estate.Estate) bool { return true }

// checks run at the same time, after the first.
var checks = []check{
	{name: "pod", asked: always},
	{name: "dns", asked: always, run: (*run).dns},
	{name: "service", needs: "two nodes", asked: func(e *estate.Estate) bool { return len(e.PossibleNodes()) > 1 }, run: (*run).service},
	{name: "volume", needs: "addons.storage", asked: func(e *estate.Estate) bool { return e.Addons.Storage.On() }, run: (*run).volume},
	{name: "edge", needs: "edge.hosts", asked: func(e *estate.Estate) bool { return e.Edge.Serves() }, run: (*run).edge, outside: true},
	{name: "sandbox", needs: "tenants or addons.sandbox", asked: func(e *estate.Estate) bool { return hasTenants(e) || e.Addons.Sandbox.On() }, run: (*run).sandbox},
	{name: "tenants", needs: "tenants", asked: hasTenants, run: (*run).tenants, inAPI: true},
}

// pace has the times of a run.
type pace struct {
	look       time.Duration // between two readings of a pod, at most
	retry      time.Duration // between two tries in a pod
	beat, dead time.Duration // a run is dead if it has shown no sign of life for so long
	provision  time.Duration // for Scaleway to create or delete a volume
}

type ports struct{ server, https, kubelet, api uint16 }

// run is one verification.
type run struct {
	Options
	Estate   *estate.Estate
	at       output.Addresses
	api      *kube.Client
	policies policyChecker // nil without tenants
	notice   func(string)
	volumeAt func(ctx context.Context, name string) (id string, err error) // empty if Scaleway has no such volume
	pace     pace
	ports    ports

	id      string
	nodes   []core.Node
	noPods  error                  // why the first pod gave no result
	server  func() (server, error) // an ordinary pod
	tenantA func() (string, error) // creates the namespace of a tenant
}

// verify runs the checks, and removes what it has created.
func (r *run) verify(ctx context.Context, chosen []check) (results []result, err error) {
	if r.nodes, err = kube.List[core.Node](ctx, r.api, "/api/v1/nodes", nil); err != nil {
		return nil, outcome.CannotTell("no check could run", "", seeStatus).Because(err)
	}
	r.id = strings.ToLower(rand.Text()[:8])
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	var beating, sweeping sync.WaitGroup
	defer beating.Wait()
	defer end()
	var unswept error
	if err = r.open(ctx, r.namespace(), map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}); err != nil {
		err = outcome.CannotTell("no check could run", "", seeStatus).Because(err)
	} else {
		r.notice("running pods in the namespace " + r.namespace())
		beating.Go(func() { r.beat(life) })
		sweeping.Go(func() { unswept = r.sweep(ctx) })
		results = r.check(ctx, chosen)
	}
	if ctx.Err() != nil {
		r.notice("removing " + r.namespace() + "; after another Ctrl-C, the next run does that")
	}
	left := r.remove(life, r.id)
	sweeping.Wait()
	switch {
	case ctx.Err() != nil:
		if left != nil {
			r.notice(r.namespace() + " is not removed yet: " + kube.Why(left))
		}
		return nil, context.Cause(ctx)
	case left != nil || unswept != nil:
		failure := fail(problem.VerifyCleanUp, "clean-up", "%s", errors.Join(left, unswept))
		results = append(results, failure.withAdvice(advice.Sayf("run %s again", advice.Bastide("verify", advice.Env))))
	}
	return results, err
}

func (r *run) check(ctx context.Context, chosen []check) []result {
	r.server = sync.OnceValues(func() (server, error) {
		if r.noPods != nil {
			return server{}, r.noPods
		}
		return r.serve(ctx, r.pod)
	})
	r.tenantA = sync.OnceValues(func() (string, error) { return r.openTenant(ctx, "a") })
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
		case r.noPods != nil && !c.inAPI && (silent || !c.outside): // nodes that run no containers run no proxy either
			found[i] = one(notRun(c.name, r.noPods))
		default:
			running.Go(func() { found[i] = c.run(r, ctx) })
		}
	}
	running.Wait()
	return slices.Concat(found...)
}
