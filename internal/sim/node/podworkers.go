package node

import (
	"context"
	"maps"
	"slices"
	"sync"
	"syscall"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/sim/hardware"
	"bastide/internal/sim/kube"
	"bastide/internal/sim/podprocess"
)

// podWorkers are the workers of a node that have not ended.
type podWorkers struct {
	mu    sync.Mutex
	byPod map[types.UID]*podWorker
}

func (s *podWorkers) all() []*podWorker {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.byPod))
}

func (s *podWorkers) of(pod types.UID) *podWorker {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byPod[pod]
}

func (s *podWorkers) start(n *node, p *core.Pod) (*podWorker, context.CancelFunc) {
	at := &p.Spec.Containers[0]
	w := &podWorker{node: n, pod: p, container: at, log: newConsole(), grace: gracefulStop,
		folder: podprocess.Folder(n.runFile("pod-" + string(p.UID))),
		status: core.ContainerStatus{Name: at.Name, Image: at.Image,
			State: core.ContainerState{Waiting: &core.ContainerStateWaiting{Reason: "ContainerCreating"}}}}
	if before := p.Status.ContainerStatuses; p.Status.Phase == core.PodRunning && len(before) > 0 { // after a reboot
		w.status.RestartCount = before[0].RestartCount
		w.status.LastTerminationState.Terminated = &core.ContainerStateTerminated{Reason: "Unknown", ExitCode: 255}
	}
	s.mu.Lock()
	if s.byPod == nil {
		s.byPod = map[types.UID]*podWorker{}
	}
	s.byPod[p.UID] = w
	s.mu.Unlock()
	ctx, end := context.WithCancel(n.ctx)
	n.spawn(func() {
		w.run(ctx)
		s.mu.Lock()
		delete(s.byPod, p.UID)
		s.mu.Unlock()
		n.kubelet.syncNow()
	})
	return w, end
}

// executes says whether a pod runs as a process.
func (k *kubelet) executes(p *core.Pod) bool {
	return k.node.farm.opt.PodImages != nil && podprocess.Recognize(p)
}

// syncWorker starts, reports or ends such a pod. A deleted pod stays in the API until its process is gone.
func (k *kubelet) syncWorker(ctx context.Context, c *kube.Client, p *core.Pod) error {
	w := k.workers.of(p.UID)
	switch {
	case p.DeletionTimestamp != nil && w == nil:
		return ignore(c.Pods(p.Namespace).DeleteNow(ctx, p.Name), isNotFound)
	case p.DeletionTimestamp != nil:
		if seconds := p.DeletionGracePeriodSeconds; seconds != nil {
			w.mu.Lock()
			w.grace = max(gracefulStop, time.Duration(*seconds)*time.Second)
			w.mu.Unlock()
		}
		k.endContainers(p.UID)
		return nil
	case p.Status.Phase == core.PodFailed || p.Status.Phase == core.PodSucceeded:
		k.endContainers(p.UID)
		return nil
	case w == nil && p.Status.Phase == core.PodPending:
		if ready, err := k.hasNeeds(ctx, c, p); err != nil || !ready {
			k.tryAgain()
			return err
		}
	}
	if w == nil {
		w, k.containers[p.UID] = k.workers.start(k.node, p.DeepCopy())
	}
	return w.report(ctx, c, p)
}

// killContainers sends SIGKILL to the processes of a machine's pods.
func killContainers(_ *Farm, m *instance, _ hardware.NodeEvent) error {
	m.mu.Lock()
	n := m.node
	m.mu.Unlock()
	if n != nil {
		for _, w := range n.kubelet.workers.all() {
			w.signal(syscall.SIGKILL)
		}
	}
	return nil
}
