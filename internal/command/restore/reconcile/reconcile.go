// Package reconcile makes a restored cluster agree with Scaleway, which is not rolled back with etcd.
//
// CorrectSnapshot writes the current attachments, sizes and addresses into the data before etcd starts. A volume whose
// pod has moved is then at a server for which Kubernetes has no attachment, and the storage driver never takes it from
// there. So Start detaches it, once that node has unmounted it. Start also gives each Service the load balancer that
// has its reserved address. ReadBack waits until volumes, addresses and load balancers are right. Nothing is remembered
// between these steps, so any later run can continue. AdoptDuring adopts for a Service that comes after the restore.
package reconcile

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos"
)

const (
	// forControllers covers a pod's usual time to end, and the attacher's longest pause after an error.
	forControllers = 7 * time.Minute
	// forAnswer is how long a node or an API may be silent, and how long a lasting mismatch gets.
	forAnswer = time.Minute
)

var pauses = poll.Pauses{Min: 500 * time.Millisecond, Max: 3 * time.Second}

// cloud is what a Reconciler asks of Scaleway.
type cloud interface {
	Volumes(context.Context) (map[string]scaleway.BlockVolume, error)
	ServerIsOff(context.Context, scaleway.BlockVolume) bool
	Detach(context.Context, scaleway.BlockVolume) error
	BackendServers(ctx context.Context, handle string) ([]string, error)
	Balancers(context.Context) ([]scaleway.Balancer, error)
	RenameBalancer(ctx context.Context, b scaleway.Balancer, name string) error
}

// holder is what a Reconciler asks of the Talos API on a node that has volumes.
type holder interface {
	MountPoints(context.Context) ([]string, error)
	Reboot(context.Context) error
}

// Reconciler compares one cluster with Scaleway.
type Reconciler struct {
	cloud   cloud
	connect func() (*kube.Client, error)
	node    func(name string) holder
	notice  func(string)

	addresses map[string]netip.Addr // in the private network, by node
	network   netip.Prefix
	dead      talos.DeadWorkers // the survey has already waited for them
	prefix    string            // of the names that the cloud controller gives to load balancers
	// Whether the estate has the add-ons that attach volumes, and that keep load balancers.
	hasDriver, hasController bool

	// mayAdopt chooses the Services for which Scaleway is asked. It is nil in a restore, which asks for all.
	mayAdopt func(service) bool

	announced sync.Map             // the texts of noticeOnce
	firstSeen map[string]time.Time // when each mismatch was first seen
	resynced  []string             // the load balancers that the cloud controller was asked to set again
	checked   []string             // the states of Services in which they have no load balancer to adopt
}

// New prepares the work for the servers that a survey has found.
func New(v *session.Survey, notice func(string)) *Reconciler {
	r := &Reconciler{cloud: scaleway.Attachments{Cloud: v.Cloud, Inventory: v.Inventory}, notice: notice,
		connect: v.Cluster.Reach.Kubernetes, addresses: map[string]netip.Addr{}, network: v.Estate.Network.CIDR.Prefix,
		hasDriver: v.Estate.Addons.Storage.On(), hasController: v.Estate.Addons.CloudController.On(),
		firstSeen: map[string]time.Time{}, dead: v.Cluster.Dead, prefix: v.Estate.Addons.CloudController.Prefix}

	for _, it := range v.Inventory.Items {
		node, isAddress := strings.CutPrefix(it.Step, blueprint.ID(blueprint.KindAddress, ""))
		if isAddress && !it.Second {
			r.addresses[node] = blueprint.AddressIn(it.Spec)
		}
	}

	r.node = func(name string) holder {
		// A public estate books no addresses, but knows those of the nodes that its file lacks.
		return talos.Holder{Cluster: v.Cluster, Name: name, Address: cmp.Or(r.addresses[name], v.Estate.Leaving[name])}
	}
	return r
}

// Start moves volumes and adopts load balancers in the background while a plan is applied, because an add-on may wait
// for either. It leaves all errors to ReadBack.
func (r *Reconciler) Start(ctx context.Context) (stop func()) {
	return inBackground(ctx, r.keepMoving, r.keepAdopting)
}

// inBackground starts each loop. stop cancels them, and waits for their end.
func inBackground(ctx context.Context, loops ...func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var work sync.WaitGroup
	for _, loop := range loops {
		work.Go(func() { loop(ctx) })
	}

	return func() {
		cancel()
		work.Wait()
	}
}

// keepMoving moves volumes until none is left.
func (r *Reconciler) keepMoving(ctx context.Context) {
	for ctx.Err() == nil {
		left, err := r.moveVolumes(ctx) // after an error, left is empty and the loop tries again
		if err == nil && len(left) == 0 {
			return
		}
		r.explainWait(left, time.Now())

		_ = poll.Sleep(ctx, pauses.Max)
	}
}

// keepAdopting adopts load balancers until it is cancelled, because any add-on may bring a Service.
func (r *Reconciler) keepAdopting(ctx context.Context) {
	for r.hasController && ctx.Err() == nil {
		_, _ = r.adoptBalancers(ctx) // the last comparison tries again, and reports what fails

		_ = poll.Sleep(ctx, pauses.Max)
	}
}

// mismatch is something in which the cluster and Scaleway still differ.
type mismatch struct {
	text    string
	advice  advice.Advice
	lasting bool // waiting is unlikely to help
	final   bool // it is caused by a dead worker, which gets no second wait
	warning bool // it neither fails the restore nor prolongs the wait
	passing bool // it is usual after an adoption, so an ordinary up does not mention it
}

// explainWait prints a mismatch once, after it has lasted for a while. Otherwise the user would see only a pod that
// does not start.
func (r *Reconciler) explainWait(left []mismatch, now time.Time) {
	for _, m := range left {
		if _, seen := r.firstSeen[m.text]; !seen {
			r.firstSeen[m.text] = now
		}
		if !m.warning && !m.final && now.Sub(r.firstSeen[m.text]) > forAnswer/2 {
			r.noticeOnce("waiting, because " + m.text + "; " + m.advice.Text)
		}
	}
}

func (r *Reconciler) noticeOnce(text string) {
	if _, said := r.announced.LoadOrStore(text, true); !said {
		r.notice(text)
	}
}

// ReadBack waits until the cluster and Scaleway agree. It returns failure if they still differ, and err if it could not
// compare them.
func (r *Reconciler) ReadBack(ctx context.Context) (failure, err error) {
	defer activity.Begin(ctx, "checking the volumes, addresses and load balancers at Scaleway")()

	var left []mismatch
	var compareErr error
	answered := time.Now()
	err = pauses.Until(ctx, forControllers, func(ctx context.Context) (bool, error) {
		left, compareErr = r.compare(ctx) // if one comparison fails, the other's mismatches still count
		r.explainWait(left, time.Now())

		worthWaiting := slices.ContainsFunc(left, func(m mismatch) bool { return !m.lasting && !m.warning })
		if compareErr == nil && worthWaiting {
			answered = time.Now()
		}

		mayChange := slices.ContainsFunc(left, func(m mismatch) bool { return !m.final })
		settled := compareErr == nil && !mayChange
		if settled || time.Since(answered) > forAnswer {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error { return ctx.Err() })

	switch {
	case err != nil:
		return nil, err
	case compareErr != nil:
		return nil, outcome.CannotTell("the cluster is restored, but was not compared with Scaleway", compareErr.Error(),
			advice.Run(advice.Bastide("status", advice.Env), "shows how to continue, and lists any volume that is stuck"))
	}
	return r.report(left), nil
}

// compare returns the mismatches of volumes, load balancers and addresses. If one comparison fails, it still returns
// those of the others.
func (r *Reconciler) compare(ctx context.Context) ([]mismatch, error) {
	volumes, volumesErr := r.moveVolumes(ctx)
	balancers, balancersErr := r.adoptBalancers(ctx)
	addresses, addressesErr := r.checkAddresses(ctx)
	return slices.Concat(volumes, balancers, addresses), errors.Join(volumesErr, balancersErr, addressesErr)
}

// report prints the warnings, and returns the other mismatches as a failure.
func (r *Reconciler) report(left []mismatch) error {
	var lines []string
	var do advice.Advice
	for _, m := range left {
		if m.warning {
			r.notice("warning: " + m.text + "; " + m.advice.Text)
		} else {
			lines = append(lines, m.text)
			do = do.Or(m.advice)
		}
	}

	if lines == nil {
		return nil
	}
	return outcome.Fail("the cluster is restored, but does not agree with Scaleway", strings.Join(lines, "\n"),
		do.And(advice.Say("do not restore again")))
}
