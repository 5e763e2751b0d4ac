package twin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/poll"
)

// Cluster is the Kubernetes of a twin.
type Cluster struct {
	api       *kube.Client
	transport http.RoundTripper
}

// server stands for the host, which the transport chooses.
const server = "https://twin.invalid"

// The waits are in real time, because Kubernetes components do not know the region's speed.
const (
	callLimit  = 20 * time.Second
	lookEvery  = 500 * time.Millisecond
	quietWhole = 2 * time.Second  // for controllers to see the last change
	quietStuck = 12 * time.Second // the scheduler tries again after at most ten seconds
	quietOther = 2 * time.Minute  // for a pod that lacks no node, and yet does not start
	waitLimit  = 15 * time.Minute
)

// Connect returns the cluster behind a transport.
func Connect(transport http.RoundTripper) (*Cluster, error) {
	api, err := kube.New(server, transport, callLimit)
	return &Cluster{api, transport}, err
}

// controllers are the lists of Kubernetes's own workloads.
var controllers = map[string]kube.Resource{
	"Deployment": kube.Deployments, "ReplicaSet": kube.ReplicaSets,
	kindStatefulSet: kube.StatefulSets, kindDaemonSet: kube.DaemonSets,
	"ReplicationController": kube.ReplicationControllers, kindCronJob: kube.CronJobs,
}

func (c *Cluster) read(ctx context.Context) (*State, error) {
	nodes, err := c.api.List[core.Node](ctx)
	if err != nil {
		return nil, err
	}
	pods, err := c.api.List[core.Pod](ctx)
	if err != nil {
		return nil, err
	}
	s := newState(nodes, pods)
	for kind, resource := range controllers {
		items, err := c.api.ListAs[map[string]any](ctx, resource)
		if err != nil {
			return nil, err
		}
		for _, item := range items {
			s.addController(kind, &kube.Object{Object: item})
		}
	}
	return s, nil
}

// addController notes how many pods a workload wants. That of an operator has one controller for each pod.
func (s *State) addController(kind string, o *kube.Object) {
	k, standsIn := originalOwner(o)
	if !standsIn {
		k = key{kind, o.GetNamespace(), o.GetName()}
	}
	if owner := metav1.GetControllerOf(o); owner != nil && owner.Kind == "Deployment" && s.workloads[k] == nil {
		return
	}
	w := s.add(k)
	if w.controller == nil {
		w.wanted = 0
	}
	if w.controller == nil || number(o, "status", "replicas") == 0 { // it has the reason for its missing pod
		w.controller = o
	}
	w.wanted += number(o, "spec", "replicas")
	if kind == kindDaemonSet {
		w.wanted = max(number(o, "status", "desiredNumberScheduled")-w.stranded, w.ready)
	}
}

func number(o *kube.Object, fields ...string) int {
	n, _, _ := unstructured.NestedNumberAsFloat64(o.Object, fields...)
	return int(n)
}

// Settle waits until the workloads have stopped changing, and finds out why some lack pods or could not start new
// ones. It waits longer for those that were better off in an earlier state.
func (c *Cluster) Settle(ctx context.Context, earlier *State) (s *State, err error) {
	var last string
	changed := time.Now()
	err = until(ctx, func() (done bool, err error) {
		if s, err = c.read(ctx); err != nil {
			return false, err
		}
		if now := s.summary(); now != last {
			last = now
			changed = time.Now()
		}
		if time.Since(changed) < quietWhole || time.Since(changed) < c.explain(ctx, s, earlier) {
			return false, nil
		}
		return true, c.tryRestarts(ctx, s)
	})
	return s, err
}

// summary changes whenever a workload makes progress.
func (s *State) summary() string {
	var text strings.Builder
	for _, k := range s.keys() {
		w := s.workloads[k]
		fmt.Fprintln(&text, k, w.ready, w.wanted, len(w.pods))
	}
	return text.String()
}

// explain gives each workload that lacks pods its cause. It returns how long such a state has to last to be final.
func (c *Cluster) explain(ctx context.Context, s, earlier *State) (quiet time.Duration) {
	for k, w := range s.workloads {
		if w.ready >= w.wanted {
			continue
		}
		var stuck bool
		switch w.cause, stuck = c.causeOf(ctx, s, w); {
		case !w.lacksPods(earlier.workloads[k]) && stuck:
		case !w.lacksPods(earlier.workloads[k]) || stuck:
			quiet = max(quiet, quietStuck)
		default:
			quiet = quietOther
		}
	}
	return quiet
}

// staysOn is in the cause of a workload that waits for a lost node.
const staysOn = " stays on "

// causeOf says why a workload lacks pods, and whether waiting is unlikely to help.
func (c *Cluster) causeOf(ctx context.Context, s *State, w *status) (cause string, stuck bool) {
	for _, p := range w.pods {
		if text := reason.NoNode(p); text != "" {
			return text, true
		}
		if name := p.Spec.SchedulerName; p.Spec.NodeName == "" && name != core.DefaultSchedulerName {
			return "its scheduler " + name + " does not run on a twin, so the real cluster may do better", true
		}
	}
	others := slices.DeleteFunc(slices.Clone(w.pods), s.strands)
	if len(others) < w.wanted && w.controller != nil {
		if text := reason.OfController(ctx, c.api, w.controller); strings.HasPrefix(text, "FailedCreate") {
			return withoutPodName(text), true
		}
	}
	cause = reason.OfPods(ctx, c.api, others)
	if i := slices.IndexFunc(w.pods, s.strands); i >= 0 {
		p := w.pods[i]
		_, exists := s.nodes[p.Spec.NodeName]
		return cmp.Or(cause, "its pod "+p.Name+staysOn+p.Spec.NodeName+" until that node is back or replaced"), exists
	}
	return cmp.Or(cause, "Kubernetes gives no reason"), false
}

// until repeats a step until it is done. The API may be down for a while, so errors end it only if they last.
func until(ctx context.Context, step func() (done bool, _ error)) error {
	began := time.Now()
	for answered := began; time.Since(began) < waitLimit; {
		done, err := step()
		switch {
		case err == nil && done:
			return nil
		case err == nil:
			answered = time.Now()
		case time.Since(answered) > time.Minute:
			return err
		}
		if err := poll.Sleep(ctx, lookEvery); err != nil {
			return err
		}
	}
	return errors.New("the twin was still changing after " + waitLimit.String())
}
