package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cosi-project/runtime/pkg/safe"
	k8sres "github.com/siderolabs/talos/pkg/machinery/resources/k8s"
)

// staticPods are the pods that Talos itself runs on a control plane node.
var staticPods = []string{k8sres.APIServerID, k8sres.ControllerManagerID, k8sres.SchedulerID}

// podState is the state of a static pod as the kubelet reports it.
type podState struct {
	version  string // of the StaticPod that it was made from; empty before the kubelet has one
	ready    bool
	restarts int
	waiting  string // CrashLoopBackOff or ImagePullBackOff; empty while it runs or starts
	message  string // why it waits
	last     string // words of its program
	started  time.Time
	ended    time.Time // when it crashed last
	turned   time.Time // when it became ready, or ceased to be
}

// adopt makes the kubelet run the current version of a static pod.
func (n *node) adopt(name string) (version string) {
	r, err := safe.StateGetByID[*k8sres.StaticPod](n.ctx, n.resources, name)
	if err != nil {
		return ""
	}
	version = r.Metadata().Version().String()
	n.mu.Lock()
	n.pods[name], n.marks[name] = podState{version: version, started: time.Now()}, marksOf(r)
	n.mu.Unlock()
	n.showPods()
	return version
}

// setPod records the state of a static pod and wakes those who wait for it.
func (n *node) setPod(name string, s podState) {
	n.mu.Lock()
	before := n.pods[name]
	s.version, s.started, s.ended, s.turned = before.version, before.started, before.ended, before.turned
	if before.waiting != "" && s.waiting == "" {
		s.started = time.Now()
	}
	if s.waiting != "" && s.restarts > before.restarts {
		s.ended = time.Now()
	}
	if s.ready != before.ready {
		s.turned = time.Now()
	}
	changed := before != s
	n.pods[name] = s
	n.mu.Unlock()
	if changed {
		n.showPods()
	}
}

func (n *node) showPods() {
	n.refreshStatus()
	n.kubelet.poke()
}

// askForPods lets Talos read the static pods from the kubelet from time to time. In
// between it shows their last state.
func (n *node) askForPods() {
	for untilBeat(n.ctx, n.farm.opt.Clock, staticPodPeriod) == nil {
		n.kubelet.recordFirstReport()
		n.publishStaticPods()
		n.refreshStatus()
	}
}

// recordFirstReport counts the rest of Talos's period after the kubelet has joined as a delay. Until it ends,
// no client can see the static pods.
func (k *kubelet) recordFirstReport() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.joined.IsZero() {
		k.node.farm.opt.Clock.Passed(staticPodPeriod, k.joined)
		k.joined = time.Time{}
	}
}

func (n *node) pod(name string) podState {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.pods[name]
}

// marksOf are the annotations that name a static pod's source.
func marksOf(r *k8sres.StaticPod) map[string]string {
	out := map[string]string{}
	meta, _ := r.TypedSpec().Pod["metadata"].(map[string]any)
	notes, _ := meta["annotations"].(map[string]any)
	for k, v := range notes {
		out[k] = fmt.Sprint(v)
	}
	return out
}

func (n *node) podVersion(name string) string {
	return n.versionOf(k8sres.NewStaticPod(k8sres.NamespaceName, name))
}

// keepPod runs a static pod until the boot ends: once starts it and returns when
// it has ended. The kubelet waits longer after each failure, until the pod changes.
func (n *node) keepPod(name string, once func(ctx context.Context, version string, restarts int) error) {
	restarts, version := 0, ""
	for n.ctx.Err() == nil {
		for n.podVersion(name) == "" || !n.kubelet.runs() {
			if n.pause(n.ctx, time.Second) != nil {
				return
			}
		}
		if v := n.podVersion(name); v != version {
			restarts, version = 0, n.adopt(name)
		}
		err := n.fetch(n.ctx, n.podImage(name))
		if err == nil {
			if err = once(n.ctx, version, restarts); errors.Is(err, errStale) {
				continue
			}
			restarts++
		}
		if n.ctx.Err() != nil {
			return
		}
		n.logOf("kubelet").add("static pod " + name + ": " + err.Error())
		state := podState{restarts: restarts, waiting: "CrashLoopBackOff", message: "back-off restarting failed container=" + name}
		if restarts == 0 {
			state.waiting, state.message = "ImagePullBackOff", "Back-off pulling image: "+err.Error()
		}
		n.setPod(name, state)
		n.backOff(name, version, restarts)
	}
}

// errStale ends a static pod whose definition has changed.
var errStale = errors.New("restarted for a changed configuration")

// backOff waits before a failed static pod starts again. A new one starts at once.
func (n *node) backOff(name, version string, restarts int) {
	end := time.Now().Add(max(n.farm.opt.Clock.Scale(serviceRestart<<min(restarts, 5)), shortestPoll))
	for time.Now().Before(end) && n.podVersion(name) == version && n.pause(n.ctx, time.Second) == nil {
		continue
	}
}

// container is the container of a static pod's current definition.
func (n *node) container(name string) map[string]any {
	r, err := safe.StateGetByID[*k8sres.StaticPod](n.ctx, n.resources, name)
	if err != nil {
		return nil
	}
	spec, _ := r.TypedSpec().Pod["spec"].(map[string]any)
	containers, _ := spec["containers"].([]any)
	if len(containers) == 0 {
		return nil
	}
	c, _ := containers[0].(map[string]any)
	return c
}

func (n *node) podFlags(name string) []string {
	var out []string
	command, _ := n.container(name)["command"].([]any)
	for _, a := range command {
		out = append(out, fmt.Sprint(a))
	}
	return out[min(1, len(out)):]
}

func (n *node) podImage(name string) string {
	image, _ := n.container(name)["image"].(string)
	return image
}

// publishStaticPods publishes the state of the control plane's pods. It is unknown while
// the kubelet does not run, although the pods run on. Without an API server Talos shows
// their last state.
func (n *node) publishStaticPods() {
	for _, name := range staticPods {
		r := k8sres.NewStaticPodStatus(k8sres.NamespaceName, "kube-system/"+name+"-"+n.hostname())
		s := n.pod(name)
		if s.version == "" || !n.kubelet.runs() {
			n.drop(r)
			continue
		}
		if !n.kubelet.mayTell() {
			continue
		}
		r.TypedSpec().PodStatus = n.podStatus(name, s)
		n.put(r)
	}
}

func (n *node) podStatus(name string, s podState) map[string]any {
	ready, phase, state := "False", "Running", map[string]any{"running": map[string]any{"startedAt": s.started.UTC().Format(time.RFC3339)}}
	if s.ready {
		ready = "True"
	}
	last := map[string]any{}
	if !s.ended.IsZero() {
		last["terminated"] = map[string]any{"exitCode": int64(1), "finishedAt": s.ended.UTC().Format(time.RFC3339)}
	}
	switch {
	case s.waiting == "CrashLoopBackOff" && time.Since(s.ended) < n.farm.opt.Clock.Scale(resyncPeriod):
		state = last
	case s.waiting != "":
		state = map[string]any{"waiting": map[string]any{"reason": s.waiting, "message": s.message}}
	}
	if s.waiting == "ImagePullBackOff" {
		phase = "Pending"
	}
	condition := func(kind string) any {
		return map[string]any{"type": kind, "status": ready, "lastTransitionTime": s.turned.UTC().Format(time.RFC3339)}
	}
	return map[string]any{
		"phase": phase, "hostIP": n.nodeIP().String(), "podIP": n.nodeIP().String(),
		"conditions":        []any{condition("Ready"), condition("ContainersReady")},
		"containerStatuses": []any{map[string]any{"name": name, "ready": s.ready, "restartCount": int64(s.restarts), "state": state, "lastState": last}},
	}
}

// staticPodProblem names the control plane's pods that are not ready, as reported by the
// kubelet.
func (n *node) staticPodProblem() string {
	var problems []string
	for _, name := range staticPods {
		s := n.pod(name)
		if s.version == "" || !n.kubelet.runs() || s.ready {
			continue
		}
		what := " not ready"
		if s.waiting == "ImagePullBackOff" {
			what = " pending"
		}
		problems = append(problems, "kube-system/"+name+"-"+n.hostname()+what)
	}
	return strings.Join(problems, ", ")
}
