//go:build soak

package region

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"bastide/internal/addons"
	"bastide/internal/addons/profile"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/sim/charts"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/fault"
	"bastide/internal/talos/config"
	"bastide/internal/vault"
)

// regionAPI names the region whose stand-in plays Cilium's chart. Nobody calls it.
const regionAPI = "http://region.invalid"

// deadly ends a run at its nth request that changes something, before or after its effect.
type deadly struct {
	http.RoundTripper
	kill   context.CancelFunc
	nth    int64 // 0 kills never
	after  bool
	writes atomic.Int64
}

var errDead = errors.New("the program was killed")

func (d *deadly) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodGet && !r.URL.Query().Has("dryRun") {
		if n := d.writes.Add(1); n == d.nth {
			if d.after {
				if answer, err := d.RoundTripper.RoundTrip(r.WithContext(context.WithoutCancel(r.Context()))); err == nil {
					_ = answer.Body.Close()
				}
			}
			d.kill()
		}
	}
	if r.Context().Err() != nil {
		return nil, errDead
	}
	return d.RoundTripper.RoundTrip(r)
}

// profiles are the add-ons without which a cluster at Scaleway is of little use.
type profiles struct {
	*world
	transport http.RoundTripper
	charts    string // address of the repositories
}

// TestKilledProfiles kills up at each request that changes an object of a profile, before and after
// it. The next run completes the rest, and the one after that has nothing to do.
func TestKilledProfiles(t *testing.T) {
	t.Parallel()
	w := newWorld(t, func(e *estate.Estate) { e.ControlPlane.Count, e.Pools = 1, nil })
	w.powerOn()
	w.up()
	transport, err := w.transport()
	if err != nil {
		t.Fatal(err)
	}
	repositories := httptest.NewServer(&charts.Server{Folders: []string{t.TempDir()}, Watch: unwatched{fault.NewEngine(clock.New(1))},
		Region: regionAPI})
	defer repositories.Close()
	p := profiles{w, transport, repositories.URL}
	all, _ := p.up(t, 0, false)
	p.clear(t)
	survived := 0
	for n := range 2 * int(all) {
		nth, after := int64(n/2+1), n%2 == 1
		if _, killed := p.up(t, nth, after); !killed { // the first run makes more changes than later ones
			p.clear(t)
			continue
		}
		p.up(t, 0, false)
		if again, _ := p.up(t, 0, false); again != 0 {
			t.Fatalf("killed at change %d (after it: %t), a third run makes %d changes", nth, after, again)
		}
		survived++
		p.clear(t)
	}
	if survived == 0 {
		t.Error("no kill hit up")
	}
	t.Logf("the profiles make %d changes in Kubernetes; up survived %d kills", all, survived)
}

type unwatched struct{ *fault.Engine }

func (u unwatched) Faults() *fault.Engine { return u.Engine }
func (u unwatched) Begin(*http.Request) func(status int, f *fault.HTTP) {
	return func(int, *fault.HTTP) {}
}

// up plans and applies the profiles as a new process. It returns how many changes it made, and
// whether it was killed.
func (p profiles) up(t *testing.T, nth int64, after bool) (changes int64, killed bool) {
	t.Helper()
	on := true
	p.estate.Addons = estate.Addons{Cilium: estate.Cilium{Enabled: &on, Version: "1.20.5"},
		CloudController: estate.CloudController{Enabled: &on}, Storage: estate.Storage{Enabled: &on}}
	p.rerun()
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	d := &deadly{RoundTripper: p.transport, kill: kill, nth: nth, after: after}
	l, live := p.layer(d)
	seen, err := l.Observe(ctx, p.graph, live)
	if err == nil {
		live.Merge(seen)
		steps := plan.Make(p.graph, live).Only(func(a plan.Action) bool { return a.Step.Kind == blueprint.KindAddOn })
		err = run.New(steps, live).Run(ctx, func(blueprint.Kind) run.Executor { return l }, func(run.Event) {})
	}
	if killed = ctx.Err() != nil; !killed && err != nil {
		t.Fatal(err)
	}
	return d.writes.Load(), killed
}

func (p profiles) layer(transport http.RoundTripper) (*addons.Layer, plan.Live) {
	endpoint := config.AddressesOf(p.graph, p.estate, p.gateway).Endpoint()
	key := profile.Key{Access: vault.NewSecret("SCWAAAAAAAAAAAAAAAAA"), Secret: vault.NewSecret("11111111-1111-4111-8111-111111111111")}
	nodes := blueprint.ID(blueprint.KindKubernetesNodes, p.estate.Name)
	step, _ := p.graph.Step(nodes)
	return &addons.Layer{
		Estate: p.estate, Step: func(string, string) {},
		API: func() (*kube.Client, error) { return kube.New(endpoint, transport, time.Minute) },
		Charts: source.Options{LookupEnv: func(name string) (string, bool) {
			return map[string]string{source.Variable: p.charts, "SCW_API_URL": regionAPI}[name], true
		}},
		Facts: func(context.Context, plan.Known) (profile.Facts, error) {
			return profile.Facts{Network: network, Keys: map[string]profile.Key{estate.CloudControllerName: key, estate.StorageName: key}}, nil
		},
	}, plan.Live{Steps: map[string]plan.Observed{nodes: {Step: nodes, Settled: true, Spec: step.Spec}}}
}

// clear deletes the profiles, also the network, which a plan refuses.
func (p profiles) clear(t *testing.T) {
	t.Helper()
	p.estate.Addons = estate.Addons{}
	l, live := p.layer(p.transport)
	for _, name := range []string{estate.StorageName, estate.CloudControllerName, estate.CiliumName} {
		step := blueprint.Step{ID: blueprint.ID(blueprint.KindAddOn, name), Kind: blueprint.KindAddOn, Name: name}
		if _, err := l.Apply(t.Context(), plan.Action{Step: step}, live); err != nil {
			t.Fatal(err)
		}
	}
}
