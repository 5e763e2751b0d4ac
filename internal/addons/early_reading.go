package addons

import (
	"context"
	"maps"
	"slices"
	"sync"

	"bastide/internal/addons/profile"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll/once"
)

// Reading the add-ons needs only a Kubernetes API that answers. To save time, it begins while the cluster's layer is
// still asking the nodes. Observe uses that early reading if the cluster turns out to run.

// reading is the add-ons of the file, and what the cluster has of them.
type reading struct {
	all     []addOn
	mistake error // in the file, or in a download
	out     plan.Live
	unread  string // why the cluster could not be read
}

// Begin starts reading the add-ons in the background, so that Observe finds the work done. cloud is what the layers
// before the cluster have observed, and reached waits until it is known whether the nodes can be reached. The caller
// calls stop after Observe, or instead of it.
func (l *Layer) Begin(ctx context.Context, cloud plan.Live, reached func() bool) (stop func()) {
	cloud = plan.Live{Steps: maps.Clone(cloud.Steps), Unreachable: maps.Clone(cloud.Unreachable)}
	ctx, cancel := context.WithCancel(ctx)
	l.sharedDownload = once.Value(func() error { return Download(ctx, l.Charts, l.Estate) })
	ahead := once.Go(ctx, func(ctx context.Context) *reading { return l.readAhead(ctx, cloud, reached) })
	l.ahead = ahead

	return func() {
		cancel()
		ahead.Stop()
		l.sharedDownload = nil
	}
}

// download gets the missing charts. During a survey it does so once, even if Observe drops the early reading.
func (l *Layer) download(ctx context.Context) error {
	if l.sharedDownload != nil {
		return l.sharedDownload()
	}
	return Download(ctx, l.Charts, l.Estate)
}

// prepare reads the keys and renders the charts, so that the process has them cached. It downloads nothing, and reports
// whether each add-on could be read. It drops errors, because the later reading reports them.
func (l *Layer) prepare(facts func() (profile.Facts, error)) (whole bool) {
	f, err := facts()
	if err != nil {
		return false
	}

	all, err := readPresent(l.Estate, f)
	return err == nil && !slices.ContainsFunc(all, func(a addOn) bool { return a.missing != nil })
}

// readAhead prepares the file's add-ons, and reads the cluster as soon as the nodes can be reached. It returns nil if
// Observe has to read by itself.
func (l *Layer) readAhead(ctx context.Context, cloud plan.Live, reached func() bool) *reading {
	// A rescue would remember a cancelled download.
	downloadsLater := l.Partial != nil || l.ForNodes != nil
	// Preparing repeats some of readFile's work. That pays while the pod's facts are read, but the door is usually open.
	prepares := downloadsLater || l.Estate.Maintenance.InCluster

	facts := once.Values(func() (profile.Facts, error) { return l.Facts(ctx, cloud) })
	prepared := once.Go(ctx, func(context.Context) bool { return prepares && l.prepare(facts) })
	defer prepared.Stop()
	if !reached() {
		return nil
	}

	api, err := l.patient()
	if err != nil {
		return nil
	}
	defer api.Close()

	nodes := blueprint.ID(blueprint.KindKubernetesNodes, l.Estate.Name)
	running := plan.Live{Steps: maps.Clone(cloud.Steps), Unreachable: cloud.Unreachable}
	running.Steps[nodes] = plan.Observed{Step: nodes, Settled: true} // as it is if Observe uses this reading

	var known inventories
	var around surroundings
	var asking sync.WaitGroup
	asking.Go(func() { around = readSurroundings(ctx, api, l.Estate) })
	asking.Go(func() {
		known, err = readInventories(ctx, api)
		l.answered.Store(err == nil)
	})
	if l.Estate.Maintenance.InCluster {
		asking.Go(func() {
			if _, err := facts(); err == nil {
				_, _ = l.Facts(ctx, running) // readFile finds those of the pod cached, or gets the error itself
			}
		})
	}

	if !prepared.Wait() && downloadsLater {
		asking.Wait()
		return nil
	}

	r := l.readFile(ctx, running)
	kinds := kindsOf(r.all, nil)
	discovery := once.Go(ctx, func(ctx context.Context) scopes { return scopes{}.ask(ctx, api, kinds) })
	defer discovery.Stop() // observeWith gets its answers from the client

	asking.Wait()
	if err != nil {
		return nil
	}
	if r.mistake == nil {
		l.observeWith(ctx, api, known, around, r.all, running, &r.out)
	}
	return &r
}

// readFile returns a reading with the add-ons of the file, and nothing of the cluster yet.
func (l *Layer) readFile(ctx context.Context, live plan.Live) reading {
	all, err := l.read(ctx, live)
	return reading{all: all, mistake: err,
		out: plan.Live{Steps: map[string]plan.Observed{}, Unreachable: map[string]string{}, Warnings: warnings(all)}}
}

// reading returns the early reading if it can be used. Otherwise it reads the file, and also the cluster if answers is
// true.
func (l *Layer) reading(ctx context.Context, live plan.Live, answers bool) reading {
	if a := l.ahead; a != nil {
		l.ahead = nil
		if !answers || !l.answered.Load() { // it may wait for a server that was down
			a.Stop()
		} else if r := a.Wait(); r != nil {
			return *r
		}
	}

	r := l.readFile(ctx, live)
	if r.mistake == nil && answers {
		if err := l.observe(ctx, r.all, live, &r.out); err != nil {
			r.unread = err.Error()
		}
	}
	return r
}
