package reach

import (
	"context"
	"reflect"
	"sync"
	"time"

	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
)

// Limits are the deadlines of everything that waits. The session lengthens
// those for image pulls if many nodes share the gateway.
type Limits struct {
	Contact time.Duration // one handshake
	Foreign time.Duration // how long a node must show another cluster's certificate before that is believed
	Call    time.Duration // one request that reads
	Send    time.Duration // one request that changes something
	Poll    time.Duration // shortest pause between two looks; it grows with the time that was waited
	MaxPoll time.Duration // longest pause
	// how long a node that was sent its configuration may stay in maintenance; it closes its listener within ten seconds
	Leave time.Duration
	// how long etcd must be seen untouched before a Bootstrap of a node that an earlier run configured
	Settle   time.Duration
	Joining  time.Duration // how long a member that was added may take to start
	Patience time.Duration // how long observing, and the gate of a change, wait for nodes that do not answer
	Node     time.Duration // a node from power on to its configuration
	Election time.Duration // until etcd's members have a leader again
	Etcd     time.Duration // etcd up, and every node a voter; a learner may take minutes
	Register time.Duration // until a kubelet that runs has registered its Node; it tries every seven seconds
	Ready    time.Duration // Kubernetes nodes Ready
	Reboot   time.Duration // a node back after its configuration was changed
	Trial    time.Duration // until a node undoes a change that it only tries
	Try      time.Duration // until a node undoes a change that does not work; 0 for never
	Drain    time.Duration // the pods of a node, gone; and as long again until their workloads are ready
	Shutdown time.Duration // how long a tenant's pod may take to end, once it is deleted after tenants.drainTimeout
	Silence  time.Duration // until Kubernetes notices that a node's machine is gone; it takes about 50 seconds
	Canary   time.Duration // how long a canary node has to run before the others are upgraded
	Pull     time.Duration // one image
	Install  time.Duration // another Talos, written to the disk
	Doubt    time.Duration // how long a kubelet may tell of the pod of the settings before
	Crashing time.Duration // how long a program may end again and again before nobody waits for it
	Steady   time.Duration // how long it must be well before the next one may go: the load balancer has to see it

	FirstAnswer time.Duration // until any new node answers; then the gateway is attached again
}

// Defaults are the limits of a real region.
func Defaults() Limits { return DefaultLimits }

// DefaultLimits is a variable so that a test program which plays bastide can shorten the fixed waits.
var DefaultLimits = Limits{
	Contact: 10 * time.Second, Foreign: 3 * time.Second, Call: 15 * time.Second, Send: time.Minute,
	Poll: 100 * time.Millisecond, MaxPoll: time.Second, Leave: 12 * time.Second, Settle: 5 * time.Second,
	Joining: time.Minute, Patience: 20 * time.Second, Node: 15 * time.Minute, Election: 5 * time.Second,
	Etcd: 10 * time.Minute, Ready: 15 * time.Minute, Reboot: 15 * time.Minute, Trial: 2 * time.Minute,
	Drain: 10 * time.Minute, Shutdown: 30 * time.Second, Silence: 3 * time.Minute, Canary: 5 * time.Minute,
	Pull: 10 * time.Minute, Install: 10 * time.Minute, Doubt: time.Minute, Crashing: 5 * time.Minute,
	Steady: blueprint.CheckDelay + time.Second, Register: 20 * time.Second, FirstAnswer: 5 * time.Minute,
}

// WithDefaults gives each zero field its default.
func (l Limits) WithDefaults() Limits {
	to := reflect.ValueOf(&l).Elem()
	from := reflect.ValueOf(Defaults())
	for i := range to.NumField() {
		if to.Field(i).IsZero() {
			to.Field(i).Set(from.Field(i))
		}
	}
	return l
}

// Until is poll.Until with the pauses of the limits.
func (c *Client) Until(ctx context.Context, limit time.Duration, look poll.Look,
	expired func(after time.Duration) error) error {
	return poll.Pauses{Min: c.Limits.Poll, Max: c.Limits.MaxPoll}.Until(ctx, limit, look, expired)
}

// AtOnce is how many nodes are asked at a time: as many as two connections to the bastion carry
// well. A request must not use up its deadline in a queue.
const AtOnce = 64

// Each calls f for 0 to n-1, at most atOnce at the same time, and returns after all.
func Each(n, atOnce int, f func(int)) {
	var wg sync.WaitGroup
	slots := make(chan struct{}, atOnce)
	for i := range n {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			f(i)
		})
	}
	wg.Wait()
}
