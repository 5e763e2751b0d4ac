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

// earlyReading is a reading that Begin has started before Observe.
type earlyReading struct {
	stop     func()        // cancels it, and waits
	answered chan struct{} // closed when Kubernetes has answered
	done     chan *reading // gets nil if there is none
}

// Begin starts reading the add-ons in the background, so that Observe finds the work done. cloud is what the layers
// before the cluster have observed, and reached is closed when the nodes can be reached. The caller calls stop
// after Observe, or instead of it.
func (l *Layer) Begin(ctx context.Context, cloud plan.Live, reached <-chan struct{}) (stop func()) {
	cloud = plan.Live{Steps: maps.Clone(cloud.Steps), Unreachable: maps.Clone(cloud.Unreachable)}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	a := &earlyReading{
		stop: func() {
			cancel()
			running.Wait()
		},
		answered: make(chan struct{}),
		done:     make(chan *reading, 1),
	}
	facts := once.Values(func() (profile.Facts, error) { return l.Facts(ctx, cloud) })
	prepared := once.Values(func() ([]addOn, bool) { return l.prepare(facts) })
	running.Go(func() { l.askFacts(ctx, cloud, reached, facts) })
	running.Go(func() { prepared() })
	running.Go(func() { a.done <- l.readAhead(ctx, cloud, reached, a.answered, prepared) })
	l.ahead = a
	return a.stop
}

// prepare reads the keys and renders the charts, so that the process has them cached. It downloads nothing. whole is
// true if each add-on could be read. It drops errors, because the later reading reports them.
func (l *Layer) prepare(facts func() (profile.Facts, error)) (all []addOn, whole bool) {
	f, err := facts()
	if err != nil {
		return nil, false
	}
	all, err = readPresent(l.Estate, f)
	return all, err == nil && !slices.ContainsFunc(all, func(a addOn) bool { return a.missing != nil })
}

// askFacts reads those that come from the cluster, while prepare works with the others. The later reading finds them
// cached, or gets the error itself.
func (l *Layer) askFacts(
	ctx context.Context, cloud plan.Live, reached <-chan struct{}, others func() (profile.Facts, error),
) {
	if _, err := others(); err != nil || !l.Estate.Maintenance.InCluster {
		return
	}

	select {
	case <-reached:
		_, _ = l.Facts(ctx, l.asRunning(cloud))
	case <-ctx.Done():
	}
}

// asRunning adds to what the cloud has that the cluster answers.
func (l *Layer) asRunning(cloud plan.Live) plan.Live {
	nodes := blueprint.ID(blueprint.KindKubernetesNodes, l.Estate.Name)
	running := plan.Live{Steps: maps.Clone(cloud.Steps), Unreachable: cloud.Unreachable}
	running.Steps[nodes] = plan.Observed{Step: nodes, Settled: true}
	return running
}

// readAhead waits until the nodes can be reached, and then reads the file and the cluster. It closes answered when
// Kubernetes has answered. It returns nil if Observe has to read by itself.
func (l *Layer) readAhead(
	ctx context.Context, cloud plan.Live, reached <-chan struct{}, answered chan<- struct{},
	prepared func() ([]addOn, bool),
) *reading {
	select {
	case <-reached:
	case <-ctx.Done():
		return nil
	}
	api, err := l.patient()
	if err != nil {
		return nil
	}
	defer api.Close()

	ctx, cancel := context.WithCancel(ctx)
	var discovering sync.WaitGroup
	defer discovering.Wait()
	defer cancel()
	discovering.Go(func() {
		all, _ := prepared()
		askScopes(ctx, api, kindsOf(all, nil)) // the client keeps the answers
	})

	running := l.asRunning(cloud)
	var known inventories
	var around surroundings
	var asking sync.WaitGroup
	asking.Go(func() { around = readSurroundings(ctx, api, l.Estate) })
	asking.Go(func() {
		if known, err = readInventories(ctx, api); err == nil {
			close(answered)
		}
	})
	if _, whole := prepared(); !whole { // it would download and pin charts
		asking.Wait()
		if err != nil || l.Estate.FlannelAddons != nil {
			return nil // the nodes have to tell first whether the file means these add-ons
		}
	}
	r := l.readFile(ctx, running)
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
		select {
		case <-a.answered:
			if !answers {
				break
			}
			if r := <-a.done; r != nil {
				return *r
			}
		default: // it may wait for a server that was down
		}
		a.stop()
	}
	r := l.readFile(ctx, live)
	if r.mistake == nil && answers {
		if err := l.observe(ctx, r.all, live, &r.out); err != nil {
			r.unread = err.Error()
		}
	}
	return r
}
