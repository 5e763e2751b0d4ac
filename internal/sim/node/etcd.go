package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	etcdClientPort = 2379
	etcdPeerPort   = 2380
)

// etcdService is Talos's work around the etcd process of a control plane node: join or
// bootstrap, run, check its health, promote the learner.
type etcdService struct {
	node *node
	seen chan struct{} // holds one item once a client has seen this member as a learner

	membership membership

	process atomic.Pointer[machine.ProcessInfo] // while it runs
	scale   atomic.Int64                        // how often each byte of its database counts; see scaleEtcd

	mu        sync.Mutex
	bootstrap bool // make a new cluster when there is no data
	recover   bool // from the uploaded snapshot
	skipHash  bool
	stopped   bool               // by an operator, or because the member left
	round     context.CancelFunc // ends the present round of preparing and running
	ended     chan struct{}      // closed when the present round has ended
}

func newEtcdService(n *node) *etcdService {
	return &etcdService{node: n, seen: make(chan struct{}, 1), membership: membership{node: n}}
}

func (e *etcdService) dataDir() string {
	e.node.mu.Lock()
	defer e.node.mu.Unlock()
	return e.node.etcdDir
}

// empty says whether the node has no etcd data.
func (e *etcdService) empty() bool {
	entries, _ := os.ReadDir(e.dataDir())
	return len(entries) == 0
}

// run restarts the service until the boot ends.
func (e *etcdService) run() {
	n := e.node
	for n.ctx.Err() == nil {
		ctx, cancel := context.WithCancel(n.ctx)
		ended := make(chan struct{})
		e.mu.Lock()
		stopped := e.stopped
		e.round, e.ended = cancel, ended
		e.mu.Unlock()
		if !stopped {
			e.live(ctx)
		}
		<-ctx.Done()
		cancel()
		close(ended)
	}
}

// live runs the service until it is stopped. A failure before the process runs is final.
// Later failures lead to another try with the same arguments.
func (e *etcdService) live(ctx context.Context) {
	n := e.node
	args, learner, err := e.start(ctx)
	if err != nil {
		return
	}
	if learner != 0 {
		n.spawn(func() { e.promote(ctx, learner) })
	}
	n.services.set("etcd", statePreparing, "Creating service runner")
	for ctx.Err() == nil {
		if err := e.once(ctx, args); err != nil && ctx.Err() == nil {
			n.tell("etcd", err)
			n.services.crash("etcd", err.Error())
			_ = n.pause(ctx, serviceRestart)
		}
	}
	if n.ctx.Err() == nil {
		n.services.stop("etcd")
	}
}

// start prepares etcd. Up to Talos 1.14 the service does that, and later it begins only afterwards.
func (e *etcdService) start(ctx context.Context) (args []string, learner uint64, err error) {
	n := e.node
	late := e.membership.isActive()
	e.membership.publish()
	if !late {
		n.services.begin("etcd")
	}
	if !n.awaitTime(ctx) {
		return nil, 0, ctx.Err()
	}
	if !late {
		n.services.set("etcd", statePreparing, "Running pre state")
	}
	args, learner, err = e.prepare(ctx)
	switch {
	case late && ctx.Err() != nil:
		return nil, 0, ctx.Err()
	case err != nil:
		n.services.set("etcd", stateFailed, "Failed to run pre stage: "+err.Error())
	case learner != 0:
		e.membership.enter(phaseLearner, learner)
	default:
		e.membership.enter(phaseMember, 0)
	}
	if late && err == nil {
		n.services.begin("etcd")
	}
	return args, learner, err
}

// once runs etcd until it ends or the context does.
func (e *etcdService) once(ctx context.Context, args []string) error {
	n := e.node
	argsFile := filepath.Join(n.runDir, "etcd.args")
	if err := os.WriteFile(argsFile, []byte(strings.Join(e.scaledArgs(args), "\n")), 0o600); err != nil {
		return err
	}
	proxy, err := n.startEtcdProxy()
	if err != nil {
		return err
	}
	defer proxy.close()
	c, err := n.launch(append(slices.Clone(n.farm.opt.EtcdProgram), argsFile), proxy.env(), n.logOf("etcd"))
	if err != nil {
		return err
	}
	defer e.listProcess(c.cmd.Process.Pid, args)()
	defer n.serve(etcdClientPort)()
	defer n.serve(etcdPeerPort)()
	n.services.run("etcd", c.cmd.Process.Pid)
	n.publishEtcd()

	inner, cancel := context.WithCancel(ctx)
	defer cancel()
	n.spawn(func() { e.watchHealth(inner) })
	select {
	case <-c.done:
		return fmt.Errorf("task %q failed: %w (last log %q)", "etcd", cmpErr(c.err), n.logOf("etcd").last(1))
	case <-ctx.Done():
		if n.ctx.Err() == nil {
			c.stop(true)
		}
		return ctx.Err()
	}
}

func cmpErr(err error) error {
	if err == nil {
		return errors.New("exit code 0")
	}
	return err
}

// prepare renders the arguments. An empty node without a bootstrap request first joins the
// cluster.
func (e *etcdService) prepare(ctx context.Context) (args []string, learner uint64, err error) {
	n := e.node
	for n.live().StuckPreparing {
		if err := n.pause(ctx, etcdJoinPeriod); err != nil {
			return nil, 0, err
		}
	}
	if err := n.pull(ctx, n.config().Cluster().Etcd().Image()); err != nil {
		return nil, 0, err
	}
	if err := os.MkdirAll(e.dataDir(), 0o700); err != nil {
		return nil, 0, err
	}
	if err := n.writeEtcdPKI(); err != nil {
		return nil, 0, err
	}
	if err := e.dropInterruptedLearner(ctx); err != nil {
		return nil, 0, err
	}
	bootstrap, err := e.takeRequest(ctx)
	if err != nil {
		return nil, 0, err
	}
	set, err := n.etcdArgs()
	if err != nil {
		return nil, 0, err
	}
	if e.empty() {
		self := n.hostname() + "="
		switch {
		case bootstrap:
			set.def("initial-cluster-state", "new")
			set.def("initial-cluster", self+strings.Join(n.etcdURLs(etcdPeerPort), ","+self))
		default:
			cluster, id, err := e.join(ctx)
			if err != nil {
				return nil, 0, err
			}
			if n.quirks.LostAtJoin {
				n.farm.opt.Clock.After(0, func() { n.machine.powerOff(errPoweredOff) })
				<-ctx.Done()
				return nil, 0, ctx.Err()
			}
			if err := e.markLearner(id); err != nil {
				return nil, 0, err
			}
			learner = id
			set.def("initial-cluster-state", "existing")
			set.def("initial-cluster", cluster)
		}
	}
	return set.flags(), learner, nil
}

// takeRequest says whether a bootstrap is requested, and restores its snapshot. From Talos 1.15 on, a snapshot that
// fails uses up the request, and the node waits as before.
func (e *etcdService) takeRequest(ctx context.Context) (bootstrap bool, err error) {
	e.mu.Lock()
	bootstrap = e.bootstrap
	restore := e.recover
	skipHash := e.skipHash
	e.mu.Unlock()
	if restore {
		err = e.restore(ctx, skipHash)
	}
	if err == nil || !e.membership.isActive() {
		return bootstrap, err
	}
	wiped := e.wipe()
	if ctx.Err() == nil {
		e.membership.reject(err)
	}
	return false, errors.Join(wiped, ctx.Err())
}

// watchHealth reads a key through the local member while it runs.
func (e *etcdService) watchHealth(ctx context.Context) {
	n := e.node
	launched := time.Now()
	if n.delay(ctx, etcdHealthDelay) != nil {
		return
	}
	c, err := n.etcdLocal(ctx)
	if err != nil {
		return
	}
	defer c.Close()
	for {
		try, cancel := context.WithTimeout(ctx, 15*time.Second)
		_, err := c.Get(try, "health")
		cancel()
		// A learner that started from a snapshot often loses its first publication. It
		// serves no client until etcd tries again, after its request timeout.
		if !launched.IsZero() && (err == nil || errors.Is(err, rpctypes.Error(rpctypes.ErrGRPCNotSupportedForLearner))) {
			n.farm.opt.Clock.Held("etcd starts and publishes itself", launched)
			launched = time.Time{}
		}
		if errors.Is(err, rpctypes.ErrPermissionDenied) {
			err = nil
		}
		if ctx.Err() != nil {
			return
		}
		wait := etcdHealthPeriod
		if err != nil {
			n.services.health("etcd", err.Error())
			wait = etcdHealthDelay
		} else {
			was := n.etcdHealthy()
			n.services.health("etcd", "")
			if !was {
				n.publishComponents() // what was changed meanwhile
			}
		}
		if untilBeat(ctx, n.farm.opt.Clock, wait) != nil {
			return
		}
	}
}

// begin restarts the service in bootstrap mode. Talos then calls the node booted without
// waiting for it.
func (e *etcdService) begin(restore, skipHash bool) {
	e.halt()
	if !e.membership.isActive() {
		e.node.services.forget("etcd")
	}
	e.mu.Lock()
	e.bootstrap, e.recover, e.skipHash, e.stopped = true, restore, skipHash, false
	end := e.round
	e.mu.Unlock()
	if end != nil {
		end()
	}
}

// halt stops etcd and keeps it stopped.
func (e *etcdService) halt() {
	e.mu.Lock()
	e.stopped = true
	end, ended := e.round, e.ended
	e.mu.Unlock()
	if end != nil {
		end()
		<-ended
	}
}

// leave removes the member from its cluster and deletes its data. It fails if the cluster
// refuses, as for the last member.
func (e *etcdService) leave(ctx context.Context) error {
	n := e.node
	if e.empty() {
		return nil
	}
	id, err := n.memberID(ctx)
	if err != nil {
		return fmt.Errorf("failed to leave cluster: %w", err)
	}
	c, err := n.etcdCluster(ctx)
	if err != nil {
		return fmt.Errorf("failed to create etcd client: %w", err)
	}
	defer c.Close()
	limit, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), n.farm.opt.Clock.Scale(5*time.Minute)+10*time.Second)
	defer cancel()
	for {
		_, err = c.MemberRemove(limit, id)
		if err == nil || errors.Is(err, rpctypes.ErrMemberNotFound) {
			break
		}
		if !errors.Is(err, rpctypes.ErrUnhealthy) && !errors.Is(err, rpctypes.ErrStopped) {
			return fmt.Errorf("failed to leave cluster: %w", err)
		}
		if n.pause(limit, 10*time.Second) != nil {
			return fmt.Errorf("failed to leave cluster: %w", err)
		}
	}
	e.membership.enter(phaseLeaving, id)
	e.halt()
	defer e.membership.enter(phaseLeft, 0)
	return os.RemoveAll(e.dataDir())
}
