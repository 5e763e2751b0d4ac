//go:build cluster || soak

package addons

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
)

// podRunner plays the kubelet for pods without a node. They start at once, and those of Jobs succeed.
type podRunner struct {
	api *kube.Client

	mu     sync.Mutex
	slow   string // the namespace and name of the Job whose next pod goes on running
	starts func(core.Pod)
}

// holdNext lets the next pod of a Job run until endRun, and calls starts with it.
func (p *podRunner) holdNext(namespace, job string, starts func(core.Pod)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.slow, p.starts = namespace+"/"+job, starts
}

func (p *podRunner) run(ctx context.Context) {
	for ctx.Err() == nil {
		// A request that fails is repeated in the next round.
		pods, _ := p.api.List[core.Pod](ctx, kube.WithFields("status.phase=Pending"))
		for _, pod := range pods {
			p.start(ctx, pod)
		}
		time.Sleep(25 * time.Millisecond)
	}
}

func (p *podRunner) start(ctx context.Context, pod core.Pod) {
	p.mu.Lock()
	defer p.mu.Unlock()
	job := pod.Labels[batch.JobNameLabel]
	slow := p.slow == pod.Namespace+"/"+job
	if job != "" && !slow {
		_ = p.endRun(ctx, pod)
		return
	}

	running := `{"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}],` +
		`"containerStatuses":[{"name":"` + pod.Spec.Containers[0].Name + `","state":{"running":{}}}]}}`
	if err := p.api.Patch(ctx, podURI(pod)+"/status", json.RawMessage(running)); err == nil && slow {
		p.slow = ""
		p.starts(pod)
	}
}

func (p *podRunner) endRun(ctx context.Context, pod core.Pod) error {
	ended := `{"status":{"phase":"Succeeded","conditions":[{"type":"Ready","status":"False"}],` +
		`"containerStatuses":[{"name":"` + pod.Spec.Containers[0].Name + `","state":{"terminated":{"exitCode":0}}}]}}`
	return p.api.Patch(ctx, podURI(pod)+"/status", json.RawMessage(ended))
}

func podURI(pod core.Pod) string { return "/api/v1/namespaces/" + pod.Namespace + "/pods/" + pod.Name }
