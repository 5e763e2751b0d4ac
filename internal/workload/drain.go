package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
)

// Drain prepares the removal of a node. It cordons the node, evicts its pods as PodDisruptionBudgets allow,
// and waits until their workloads run elsewhere. If that fails, the node takes pods again, if it did before.
func (dr *Drainer) Drain(ctx context.Context, api *kube.Client, k kube.Node, say func(text string)) error {
	if err := dr.awaitTurn(ctx, api, k, say); err != nil {
		return err
	}
	removal, err := dr.beginRemoval(ctx, api, k)
	if err != nil {
		return err
	}

	defer dr.notes.back(k.Name)
	if err := dr.empty(ctx, api, k, say); err != nil || !k.Ready { // the pods of a dead node can move only when it is gone
		return err
	}
	return dr.giveBack(ctx, api, k, say, dr.awaitElsewhere(ctx, api, k.Name, removal, say))
}

// empty cordons a node and evicts its pods. It is the part that a reboot and a removal have in common.
func (dr *Drainer) empty(ctx context.Context, api *kube.Client, k kube.Node, say func(text string)) error {
	dr.notes.cordons.Lock()
	dr.emptied.Store(k.Name, true)
	dr.notes.cordons.Unlock()
	dr.notes.away(k.Name)
	if k.Schedulable || k.CordonedHere() {
		if err := cordon(ctx, api, k.Name, true); err != nil {
			return err
		}
	}
	d := &draining{drainer: dr, api: api, say: say, node: k, asked: map[types.UID]bool{}, refused: map[types.UID]error{},
		begun: time.Now(), tenantSeen: time.Now(), deleted: map[types.UID]time.Time{}}
	err := dr.Limits.Until(ctx, dr.Limits.Drain+d.tenantsTime(), d.lookInTime, func(after time.Duration) error {
		return d.expired(ctx, after)
	})
	return dr.giveBack(ctx, api, k, say, err)
}

// giveBack lets a node take pods again after a failure, unless a user cordoned it.
func (dr *Drainer) giveBack(
	ctx context.Context, api *kube.Client, k kube.Node, say func(text string), err error,
) error {
	if err == nil {
		return nil
	}
	state := fmt.Sprintf("%s still takes no new pods; to undo that, run `%s`", k.Name, uncordonCommand(k.Name))
	if k.Schedulable || k.CordonedHere() {
		after, cancel := context.WithTimeout(context.WithoutCancel(ctx), dr.Limits.Call)
		defer cancel()
		if cordon(after, api, k.Name, false) == nil {
			state = k.Name + " takes pods again"
		}
	}
	say(state)
	var told *outcome.Error
	if errors.As(err, &told) {
		told.Why = outcome.And(told.Why, state)
	}
	return err
}

// draining evicts the pods that a node had when it was cordoned, and waits for those, as kubectl drain does.
// Controllers can put new pods on a cordoned node. To evict them too would never end.
type draining struct {
	drainer *Drainer
	api     *kube.Client
	say     func(text string)
	node    kube.Node

	rounds  int                 // how often pods were chosen
	asked   map[types.UID]bool  // the chosen pods; true once the eviction was accepted
	refused map[types.UID]error // pods that may not leave yet, and why
	left    []pod
	why     string // what holds them
	apiErr  error
	retry   time.Time // before which refused pods are not asked for once more
	empty   time.Time // since when no pod is left

	tenants    Tenants
	begun      time.Time               // when the node was cordoned
	tenantSeen time.Time               // when the drain last waited for a tenant's pod
	deleted    map[types.UID]time.Time // pods of tenants whose time was over, and when they were deleted
}

// pause is how long a refused eviction waits, as in kubectl.
const pause = 5 * time.Second

func (d *draining) look(ctx context.Context) (done bool, _ error) {
	for {
		pods, err := podsOn(ctx, d.api, d.node.Name)
		if ctx.Err() != nil {
			return false, nil
		}
		d.apiErr = err
		for d.apiErr == nil && len(d.remaining(pods)) == 0 && d.rounds < 2 {
			if err := d.choose(ctx, pods); err != nil {
				return false, err
			}
		}
		if d.apiErr != nil {
			d.say("Kubernetes API: " + d.apiErr.Error())
			return false, nil
		}
		d.left = d.remaining(pods)
		if len(d.left) == 0 {
			return d.detached(ctx, pods)
		}
		d.deleteOverdue(ctx)
		if accepted, err := d.evictAll(ctx); err != nil {
			return false, err
		} else if !accepted {
			break
		}
	}
	if k, there, err := kube.ReadNode(ctx, d.api, d.node.Name); err == nil { // its kubelet may have stopped
		d.node.Ready = there && k.Ready
	}
	why := d.waiting(ctx)
	if ctx.Err() == nil {
		if p := d.first(); d.tenants.Limited(p.Namespace) && !d.overdue(p) {
			why = outcome.And(why, fmt.Sprintf("a tenant's pod is deleted after %s", d.tenants.timeout))
		}
		d.why = why
		d.say(why)
	}
	return false, nil
}

// remaining are the chosen pods that are still there. Without a kubelet nobody reports the end of a pod. It
// ends with the machine, which is next.
func (d *draining) remaining(pods []pod) []pod {
	return slices.DeleteFunc(slices.Clone(pods), func(p pod) bool {
		_, chosen := d.asked[p.UID]
		return !chosen || p.DeletionTimestamp != nil && !d.node.Ready || d.ignores(p)
	})
}

// choose decides which pods have to leave. The second round is for those that the scheduler placed before
// it learned of the cordon.
func (d *draining) choose(ctx context.Context, pods []pod) error {
	chosen := slices.DeleteFunc(slices.Clone(pods), func(p pod) bool {
		_, known := d.asked[p.UID]
		return known || p.stays() || d.rounds > 0 && p.ignoresCordon()
	})
	if d.rounds == 0 {
		d.tenants, d.apiErr = d.drainer.ReadTenants(ctx, d.api)
		if d.apiErr != nil {
			return nil
		}
	}

	var held heldClaims
	if held, d.apiErr = claimsHeldBy(ctx, d.api, pods); d.apiErr != nil {
		return nil
	}
	if err := d.drainer.retain(ctx, d.api, d.node.Name, held); err != nil {
		return err
	}

	if alone, remedy := abandoned(chosen, d.tenants); alone != "" {
		return outcome.Fail(d.node.Name+" was not emptied", alone, advice.Sayf("%s; then %s", remedy, d.drainer.again()))
	}
	if d.rounds == 0 && d.node.Ready {
		returning := slices.DeleteFunc(slices.Clone(chosen), held.blocksSuccessor)
		agents := slices.DeleteFunc(slices.Clone(pods), func(p pod) bool { return !p.isAgent() })
		if d.apiErr = d.drainer.noteWorkloads(ctx, d.api, d.node, append(returning, agents...)); d.apiErr != nil {
			return nil
		}
	}
	d.rounds++
	for _, p := range chosen {
		d.asked[p.UID] = false
	}
	return nil
}

// first is the pod that says most about the wait: one that may not leave, or else one that does not end.
func (d *draining) first() pod {
	return d.left[max(0, slices.IndexFunc(d.left, func(p pod) bool { return d.refused[p.UID] != nil }))]
}

func (d *draining) waiting(ctx context.Context) string {
	p := d.first()
	refusal := d.refused[p.UID]
	if refusal == nil {
		return outcome.And(fmt.Sprintf("waiting for %s to end, such as %s", words.Count(len(d.left), "pod"), p),
			reason.Ending(ctx, d.api, p.Pod))
	}
	text := fmt.Sprintf("waiting for %s; cannot evict %s: %s", words.Count(len(d.left), "pod"), p, kube.Why(refusal))
	if w, has := workloadOf(p); has { // a budget may wait for another pod of it
		if pods, err := newCensus(d.api).podsOf(ctx, w); err == nil {
			text = outcome.And(text, reason.OfPods(ctx, d.api, pods))
		}
	}
	return text
}

// forDetach is how long the storage driver may take to detach volumes. It detaches the rest once
// the machine is off.
const forDetach = time.Minute

// detached waits for the volumes of the pods that left. pods are those that the node still has.
func (d *draining) detached(ctx context.Context, pods []pod) (done bool, _ error) {
	if d.empty.IsZero() {
		d.empty = time.Now()
		back := namesOf(pods, func(p pod) bool {
			_, chosen := d.asked[p.UID]
			return !chosen && !p.stays() && !p.finished()
		})
		if len(back) > 0 {
			d.say("these pods came in spite of the cordon, and stop with the node: " + strings.Join(back, ", "))
		}
	}
	if !d.node.Ready || time.Since(d.empty) > forDetach {
		return true, nil
	}
	all, err := d.api.List[storage.VolumeAttachment](ctx)
	if err != nil {
		d.say("Kubernetes API: " + err.Error())
		return false, nil
	}
	for _, v := range all {
		name := v.Name
		if volume := v.Spec.Source.PersistentVolumeName; volume != nil {
			name = *volume
		}
		if v.Spec.NodeName != d.node.Name || d.inUse(ctx, name, pods) {
			continue
		}
		text := "no pod is left; waiting until the storage driver has detached the volume " + name
		if failed := v.Status.DetachError; failed != nil {
			text += ": " + failed.Message
		}
		d.say(text)
		return false, nil
	}
	return true, nil
}

// inUse says that one of the pods keeps a volume attached.
func (d *draining) inUse(ctx context.Context, volume string, pods []pod) bool {
	var v core.PersistentVolume
	if d.api.Get(ctx, kube.PersistentVolumes.Named(volume), &v) != nil || v.Spec.ClaimRef == nil {
		return false
	}
	return slices.ContainsFunc(pods, func(p pod) bool {
		return !p.finished() && p.Namespace == v.Spec.ClaimRef.Namespace &&
			slices.Contains(kube.ClaimsOf(&p.Pod), v.Spec.ClaimRef.Name)
	})
}

func (d *draining) expired(ctx context.Context, after time.Duration) error {
	if !d.empty.IsZero() {
		return nil // only volumes were waited for
	}
	if d.apiErr != nil || len(d.left) == 0 {
		why := "the Kubernetes API did not answer"
		if d.apiErr != nil {
			why += ": " + d.apiErr.Error()
		}
		return outcome.Fail(fmt.Sprintf("%s was not emptied within %s", d.node.Name, after), why,
			d.drainer.again()).Because(d.apiErr)
	}
	p := d.first()
	do := advice.Sayf("look at it with `%s`", advice.Kubectl("describe", "pod", "-n", p.Namespace, p.Name))
	if apierrors.IsTooManyRequests(d.refused[p.UID]) {
		do = advice.Sayf("give the application more replicas or change the budget (`%s`)",
			advice.Kubectl("get", "poddisruptionbudgets", "-A"))
	}
	if d.refused[p.UID] != nil && d.waitsForOperator(ctx, p) {
		do = advice.Sayf("bastide expected an operator to let this pod go after the cordon; check in its log that it "+
			"moves pods off cordoned nodes, and that another instance is ready to take over (`%s`), "+
			"or switch over by hand",
			advice.Kubectl("get", "pods", "-n", p.Namespace, "-o", "wide", "--show-labels"))
	}
	what := fmt.Sprintf("%s was not emptied within %s", d.node.Name, after)
	if len(d.deleted) == 0 {
		what += "; nothing of it was deleted"
	}
	do = advice.Sayf("%s, then %s", do, d.drainer.again())
	return outcome.Fail(what, d.why, do.And(d.tenants.timeoutAdvice(p.Namespace)))
}

// waitsForOperator says that a pod has a shut budget which an operator could have opened.
func (d *draining) waitsForOperator(ctx context.Context, p pod) bool {
	state, err := d.drainer.readBudgets(ctx, d.api)
	candidates := d.drainer.candidatesFor(d.node.Name)
	return err == nil && slices.ContainsFunc(state.of(p), func(b disruptionBudget) bool {
		return b.blocksDrain(candidates) && b.mayOpen(p, state.pods, candidates)
	})
}
