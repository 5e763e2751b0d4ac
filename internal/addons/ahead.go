package addons

import (
	"context"
	"maps"
	"slices"
	"sync"

	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Add-ons need nothing of the nodes but that Kubernetes answers. So they are read while the nodes are asked,
// and Observe uses that reading if the cluster turns out to run.

// reading is the add-ons of the file, and what the cluster has of them.
type reading struct {
	all     []addOn
	mistake error // in the file, or in a download
	out     plan.Live
	unread  string // why the cluster could not be read
}

// ahead is a reading that began before Observe.
type ahead struct {
	stop     func()        // cancels it, and waits
	answered chan struct{} // closed when Kubernetes has answered
	done     chan *reading // gets nil if there is none
}

// Begin starts what Observe will need. cloud is what the layers before the cluster have observed, and
// reached is closed when the way to the nodes is open. The caller calls stop after Observe, or instead of it.
func (l *Layer) Begin(ctx context.Context, cloud plan.Live, reached <-chan struct{}) (stop func()) {
	cloud = plan.Live{Steps: maps.Clone(cloud.Steps), Unreachable: maps.Clone(cloud.Unreachable)}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	a := &ahead{func() { cancel(); running.Wait() }, make(chan struct{}), make(chan *reading, 1)}
	prepared := sync.OnceValues(func() ([]addOn, bool) { return l.prepare(ctx, cloud) })
	running.Go(func() { prepared() })
	running.Go(func() { a.done <- l.readAhead(ctx, cloud, reached, a.answered, prepared) })
	l.ahead = a
	return a.stop
}

// prepare reads the keys and renders the charts, which the process keeps. It downloads nothing, and says
// whether nothing is missing. Errors are left to the reading.
func (l *Layer) prepare(ctx context.Context, cloud plan.Live) (all []addOn, whole bool) {
	f, err := l.Facts(ctx, cloud)
	if err != nil {
		return nil, false
	}
	all, err = readFilled(l.Estate, f)
	return all, err == nil && !slices.ContainsFunc(all, func(a addOn) bool { return a.missing != nil })
}

func (l *Layer) readAhead(ctx context.Context, cloud plan.Live, reached <-chan struct{}, answered chan<- struct{}, prepared func() ([]addOn, bool)) *reading {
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
	first, stop := kube.OnConnection(ctx, func(ctx context.Context) {
		all, _ := prepared()
		askScopes(ctx, api, kindsOf(all, nil)) // the client keeps the answers
	})
	defer stop()
	nodes := blueprint.ID(blueprint.KindKubernetesNodes, l.Estate.Name)
	running := plan.Live{Steps: maps.Clone(cloud.Steps), Unreachable: cloud.Unreachable}
	running.Steps[nodes] = plan.Observed{Step: nodes, Settled: true}
	var known inventories
	var asking sync.WaitGroup
	asking.Go(func() {
		if known, err = readInventories(first, api); err == nil {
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
		l.observeWith(ctx, api, known, r.all, running, &r.out)
	}
	return &r
}

// readFile begins a reading.
func (l *Layer) readFile(ctx context.Context, live plan.Live) reading {
	all, err := l.read(ctx, live)
	return reading{all: all, mistake: err,
		out: plan.Live{Steps: map[string]plan.Observed{}, Unreachable: map[string]string{}, Warnings: warnings(all)}}
}

// reading reads the file and, if its API answers, the cluster.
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
