package node

import (
	"context"
	"errors"
	"time"

	"bastide/internal/sim/clock"
)

// Delays of the real system, in its time. Periods that Talos's source fixes have that
// value. The others are rounded times of a small Instance.
const (
	firmwareTime      = 6 * time.Second       // power button to kernel
	kernelTime        = 5 * time.Second       // kernel to a leased address
	metadataRetry     = 10 * time.Second      // between attempts to read the configuration
	apiRestart        = time.Second           // port 50000 closed between maintenance and normal API: 0.2 to 1.4 s
	handOverTime      = 50 * time.Millisecond // each of the states that port 50000 shows before it closes
	provisionTime     = 3 * time.Second       // STATE and EPHEMERAL made, file systems grown
	timeSyncTime      = 2 * time.Second
	criTime           = 2 * time.Second
	kubeletCheckDelay = 2 * time.Second // from its start to the first word of its health
	imagePullTime     = 5 * time.Second
	serviceRestart    = 5 * time.Second // Talos restarts a failed service after this
	etcdJoinPeriod    = 3 * time.Second
	etcdPromotePeriod = 15 * time.Second
	joinTryTime       = 10 * time.Second // an endpoint that is no member, such as a load balancer, takes up the whole try
	promoteTryTime    = 30 * time.Second
	etcdHealthDelay   = 5 * time.Second
	etcdHealthPeriod  = 20 * time.Second
	kubeletPeriod     = 10 * time.Second // look at the node status, and lease renewal
	statusPeriod      = 5 * time.Minute  // an unchanged node status is sent again
	leaseDuration     = 40 * time.Second // the duration that a node writes into its lease
	endpointPeriod    = 5 * time.Second
	staticPodPeriod   = 15 * time.Second // Talos asks the kubelet for its static pods
	resyncPeriod      = time.Minute      // the kubelet looks at a pod that ended again, and tells of its back-off
	authorizedTime    = 5 * time.Minute  // the kubelet remembers that an API server allowed Talos to ask
	manifestPeriod    = 10 * time.Second
	trustdPeriod      = 5 * time.Second
	trustdTryTime     = time.Minute
	shutdownTime      = 3 * time.Second // services stopped one after the other
	gracefulStop      = 2 * time.Second // real time that a child process gets after SIGTERM
)

// Shorter delays would only waste processor time, because we wait for real processes.
const (
	shortestPoll = 100 * time.Millisecond
	shortestTry  = 2 * time.Second
)

// pause waits for a simulated delay, but at least for the shortest poll.
func (n *node) pause(ctx context.Context, d time.Duration) error {
	return pause(ctx, n.farm.opt.Clock, d)
}

func pause(ctx context.Context, c clock.Clock, d time.Duration) error {
	return clock.Sleep(ctx, max(c.Scale(d), shortestPoll))
}

// untilBeat is the pause of work that a node repeats for ever. It ends at the same moment on all nodes.
func untilBeat(ctx context.Context, c clock.Clock, period time.Duration) error {
	return clock.Sleep(ctx, clock.UntilBeat(max(c.Scale(period), shortestPoll)))
}

// delay is a pause that the real system has too, not one between two polls.
func (n *node) delay(ctx context.Context, d time.Duration) error {
	begin := time.Now()
	err := n.pause(ctx, d)
	if err == nil {
		n.farm.opt.Clock.Passed(d, begin)
	}
	return err
}

// try limits one attempt. An attempt that takes its whole time counts as a delay, because
// the real system has it too.
func (n *node) try(ctx context.Context, d time.Duration) (context.Context, func()) {
	begin := time.Now()
	ctx, cancel := context.WithTimeout(ctx, max(n.farm.opt.Clock.Scale(d), shortestTry))
	return ctx, func() {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			n.farm.opt.Clock.Passed(d, begin)
		}
		cancel()
	}
}

// spend waits for a simulated delay without real work.
func (n *node) spend(ctx context.Context, d time.Duration) error {
	return n.farm.opt.Clock.Wait(ctx, d)
}
