//go:build cluster || soak

package namespace

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/backup/source"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/store"
)

const storeSet = `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {replicas: 3, podManagementPolicy: Parallel,
	selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: db}]}},
	volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 2G}}}}]}}`

// swapper has a StatefulSet with three claims, and plays its scheduler and its kubelet.
type swapper struct {
	*bench
	swap Swap

	node   sync.Mutex
	starts []string // POD:VOLUME of each pod after the first three, and "early" if that is while another still ends
	slow   string   // a pod that does not end
}

func (s space) swapper(claims ...string) *swapper {
	w := &swapper{bench: s.bench(nil)}
	s.apply("helm", bareNamespace+"\n---\n{apiVersion: v1, kind: Node, metadata: {name: NAME}}")
	for i := range 3 {
		s.volume(fmt.Sprint("data-db-", i), "", "Delete")
		s.await(fmt.Sprint("v1 PersistentVolume ", s.name, "-data-db-", i), "Available")
	}
	s.apply("helm", storeSet)
	var playing sync.WaitGroup
	s.t.Cleanup(playing.Wait)
	playing.Go(func() {
		for ctx := s.t.Context(); ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
			w.playNode(ctx)
		}
	})
	w.started(3)
	w.swap = Swap{Estate: "test", Namespace: s.name, Run: s.name, Volumes: w.bench,
		Deleted: func(context.Context, string) (bool, error) { return false, nil }}
	for _, claim := range claims { // each has grown since
		w.swap.Wishes = append(w.swap.Wishes, Wish{Claim: claim, Data: source.Claim{State: source.Local,
			Volume: store.PointVolume{Claim: claim, Zone: "fr-par-2", SnapshotID: "of-" + claim, Size: 1e9}}})
	}
	return w
}

// playNode ignores errors, because it comes again.
func (w *swapper) playNode(ctx context.Context) {
	w.node.Lock()
	defer w.node.Unlock()
	pods, _ := w.api.List[core.Pod](ctx, kube.In(w.name))
	ending := slices.ContainsFunc(pods, func(p core.Pod) bool { return p.DeletionTimestamp != nil })
	for _, p := range pods {
		var claim core.PersistentVolumeClaim
		var volume core.PersistentVolume
		switch {
		case p.DeletionTimestamp != nil && p.Name != w.slow:
			_ = w.api.DeletePodNow(ctx, w.name, p.Name, p.UID)
		case p.Spec.NodeName != "", w.api.Get(ctx, kube.PersistentVolumeClaims.In(w.name).Named(kube.LastingClaimsOf(&p)[0]), &claim) != nil:
		case claim.Status.Phase != core.ClaimBound, claim.DeletionTimestamp != nil, w.api.Get(ctx, "/api/v1/persistentvolumes/"+claim.Spec.VolumeName,
			&volume) != nil:
		case w.api.Post(ctx, kube.NewResource("v1", "bindings").In(w.name).Path(),
			core.Binding{ObjectMeta: metav1.ObjectMeta{Name: p.Name}, Target: core.ObjectReference{Name: w.name}}) == nil:
			w.starts = append(w.starts, p.Name+":"+string(reclaim.HandleOf(&volume))+map[bool]string{true: " early"}[ending])
		}
	}
}

// started waits for some pods, and returns all that have started since the last call.
func (w *swapper) started(n int) (all string) {
	w.until(func() bool {
		w.node.Lock()
		defer w.node.Unlock()
		if len(w.starts) >= n {
			all = strings.Join(slices.Sorted(slices.Values(w.starts)), ", ")
			w.starts = nil
		}
		return all != ""
	})
	return all
}

func (w *swapper) wantStarts(want ...string) {
	w.t.Helper()
	if have := w.started(len(want)); have != strings.Join(want, ", ") {
		w.t.Errorf("started: %s, want %q", have, want)
	}
}

func (w *swapper) setSlow(pod string) {
	w.node.Lock()
	defer w.node.Unlock()
	w.slow = pod
}

func (w *swapper) run() ([]Swapped, error) {
	w.changes, w.killed = nil, false
	w.swap.API = must(kube.New(w.address, w.bench, time.Hour))(w.t)
	s, err := w.swap.Look(w.alive)
	if err == nil {
		err = s.Check(w.alive)
	}
	if err != nil {
		return nil, err
	}
	steps := run.Func(func(ctx context.Context, a plan.Action, _ plan.Known) (plan.Observed, error) {
		return plan.Observed{Step: a.Step.ID}, s.Apply(ctx, a)
	})
	err = run.New(s.Plan(blueprint.Place{}), plan.Live{}).Run(w.alive, func(blueprint.Kind) run.Executor { return steps }, func(run.Event) {})
	if err != nil {
		return nil, err
	}
	return s.ReadBack(w.alive)
}

func (w *swapper) runUntilKilled() {
	w.t.Helper()
	if _, err := w.run(); err == nil || !w.killed {
		w.t.Fatalf("the run was not killed: %v", err)
	}
}

// finishes wants the point's data in the first two claims, each volume once, and the old ones kept.
func (w *swapper) finishes() []Swapped {
	w.t.Helper()
	w.killAt = ""
	done := must(w.run())(w.t)
	w.wantStarts("db-0:fr-par-2/copy-of-data-db-0", "db-1:fr-par-2/copy-of-data-db-1")
	for _, c := range done {
		w.says(w.volumeOf("v1 PersistentVolumeClaim "+c.Claim), `"Delete"`, "xfs", `!"`+reclaim.SwapAnnotation)
		w.says(w.json("v1 PersistentVolume "+c.Kept), `Policy":"Retain"`, "old-"+c.Claim)
	}
	w.says(w.json("apps/v1 StatefulSet db"), "!"+reclaim.SwapAnnotation)
	if len(w.bought) != 2 || w.bought[0].Size != 2e9 || must(Swapping(w.alive, w.api, w.name))(w.t) {
		w.t.Errorf("the swap is unfinished, or has bought %+v", w.bought)
	}
	return done
}

// swapCases has a kill after each change of a whole run, which is also before the next.
func (s space) swapCases() map[string]func(*swapper) {
	cases := map[string]func(*swapper){
		"all pods stop first": (*swapper).stopsAllFirst, "a dead worker": (*swapper).leavesADeadWorker,
		"beside": (*swapper).restoresBeside, "obstacles": (*swapper).namesObstacles, "given up": (*swapper).isGivenUp,
		"a deleted namespace": (*swapper).letsItsNamespaceGo,
	}
	clean := s.swapper("data-db-0", "data-db-1")
	done := clean.finishes()
	for n := range len(clean.changes) + 2 { // in some runs the StatefulSet creates a claim, and in others bastide
		cases[fmt.Sprint("killed at change ", n+1)] = func(w *swapper) {
			w.killAt = fmt.Sprint("after change ", n+1)
			if _, err := w.run(); (err != nil) != w.killed {
				w.t.Fatalf("killed: %t, and the run ends with %v", w.killed, err)
			}
			w.finishes()
		}
	}
	clean.swap.Wishes = []Wish{{Claim: done[0].Claim, Volume: done[0].Kept}}
	undone := must(clean.run())(s.t)
	clean.wantStarts("db-0:fr-par-2/old-data-db-0")
	clean.says(clean.volumeOf("v1 PersistentVolumeClaim data-db-0"), `Policy":"Delete"`)
	again := must(clean.run())(s.t)
	if undone[0].Kept != done[0].Volume || len(clean.changes) > 0 {
		s.t.Errorf("the undo gives %+v, and then %+v after %q", undone, again, clean.changes)
	}
	return cases
}

func (w *swapper) stopsAllFirst() {
	w.setSlow("db-1")
	var waiting sync.WaitGroup
	defer waiting.Wait()
	waiting.Go(func() {
		defer w.setSlow("")
		w.until(func() bool { // Kubernetes itself would let the first claim go now
			claim := w.find("v1 PersistentVolumeClaim data-db-0")
			return claim != nil && slices.Equal(claim.GetFinalizers(), []string{swapFinalizer})
		})
	})
	w.finishes()
}

func (w *swapper) leavesADeadWorker() {
	w.setSlow("db-0")
	silent := core.Node{Status: core.NodeStatus{Conditions: []core.NodeCondition{{Type: core.NodeReady, Status: core.ConditionUnknown}}}}
	succeed(w.t, w.api.Patch(w.alive, "/api/v1/nodes/"+w.name+"/status", silent))
	w.finishes()
}

func (w *swapper) restoresBeside() {
	w.swap.Wishes = w.swap.Wishes[:1]
	wish := &w.swap.Wishes[0]
	wish.Beside = true
	for name, why := range map[string]string{"data-db-1": "exists", "data-db-7": "would take the claim"} {
		wish.Claim = name
		_, err := w.run()
		w.ends(err, outcome.Refused, why)
	}
	wish.Claim = "yesterday"
	must(w.run())(w.t)
	w.says(w.volumeOf("v1 PersistentVolumeClaim yesterday"), "copy-of-data-db-0")
	w.says(w.json("v1 PersistentVolumeClaim yesterday"), `!"labels"`, "!ownerReferences")
	w.says(strings.Join(w.changes, " "), "!DELETE", "!data-db")
}

func (w *swapper) namesObstacles() {
	w.full = outcome.Refuse("the quota is used up", "", "ask for more")
	_, err := w.run()
	w.ends(err, outcome.Refused, "the quota is used up")
	w.apply("person", `{apiVersion: v1, kind: Pod, metadata: {name: shell}, spec: {nodeName: NAME, containers: [{name: c, image: sh}],
		volumes: [{name: d, persistentVolumeClaim: {claimName: data-db-0}}]}}`)
	w.apply("argocd", "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-db-0}, spec: {volumeName: NAME-data-db-0}}")
	w.swap.Wishes[1].Data.State = source.Absent
	_, err = w.run()
	w.ends(err, outcome.Refused, "no controller would create the pod shell", "no data of data-db-1", "names its volume")
	w.edit("v1 Namespace "+w.name, "metadata: {labels: {pod-security.kubernetes.io/enforce: restricted}}")
	w.until(func() bool { // admission reads the label from a cache
		_, err = w.run()
		return strings.Contains(fmt.Sprint(err), "would not let the pod db-0 start again")
	})
}

// After a kill, the claims go back to the volumes that they still have, although they are being deleted.
func (w *swapper) isGivenUp() {
	w.killAt = "before DELETE /api/v1/namespaces/NAME/pods/db-0"
	w.runUntilKilled()
	for i, wish := range w.swap.Wishes {
		w.swap.Wishes[i] = Wish{Claim: wish.Claim, Volume: w.name + "-" + wish.Claim}
	}
	w.runUntilKilled()
	w.await("v1 PersistentVolume "+w.name+"-data-db-0", `"Available"`) // for whoever creates the claim again
	w.killAt = ""
	must(w.run())(w.t)
	w.wantStarts("db-0:fr-par-2/old-data-db-0", "db-1:fr-par-2/old-data-db-1")
	if must(Swapping(w.alive, w.api, w.name))(w.t) {
		w.t.Error("a volume is still reserved")
	}
}

func (w *swapper) letsItsNamespaceGo() {
	w.killAt = "before DELETE /api/v1/namespaces/NAME/pods/db-0"
	w.runUntilKilled()
	w.remove("v1 Namespace " + w.name)
	succeed(w.t, AbandonSwap(w.alive, w.api, w.name, []string{"data-db-0", "data-db-1"}))
	w.awaitGone("v1 PersistentVolumeClaim data-db-0")
	w.await("v1 PersistentVolume "+strings.TrimPrefix(w.bought[0].Name, "test-"), `"Released"`)
}

func (c *cluster) swapsClaims(t *testing.T) {
	var running sync.WaitGroup
	defer running.Wait()
	places := make(chan struct{}, 6)
	n := 0
	for name, test := range (space{c, t, "swapped"}).swapCases() {
		n++
		namespace := fmt.Sprint("swap", n)
		places <- struct{}{}
		running.Go(func() {
			defer func() { <-places }()
			t.Run(name, func(t *testing.T) { test(space{c, t, namespace}.swapper("data-db-0", "data-db-1")) })
		})
	}
}
