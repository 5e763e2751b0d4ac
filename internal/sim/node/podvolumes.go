package node

import (
	"context"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/sim/kube"
	"bastide/internal/sim/podprocess"
)

// volumePeriod is the real time between two refreshes of a pod's volumes. A real kubelet takes about a minute.
const volumePeriod = 2 * time.Second

// podVolumes fills the volumes of a pod that runs as a process.
type podVolumes struct {
	node   *node
	pod    *core.Pod
	folder podprocess.Folder

	token     string
	renewAt   time.Time
	fetchedBy *kube.Client // a kubelet that restarts has another client, and has forgotten its tokens
}

func (v *podVolumes) keepFresh(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(volumePeriod):
		}
		try, cancel := context.WithTimeout(ctx, 10*time.Second)
		if err := v.mount(try); err != nil {
			v.node.logOf("kubelet").add(err.Error())
		}
		cancel()
	}
}

func (v *podVolumes) mount(ctx context.Context) error {
	c, err := v.node.kubelet.client()
	if err != nil {
		return err
	}
	return v.folder.Mount(mounted(v.pod), podprocess.Sources{
		Secret: func(name string, optional *bool) (map[string]string, error) {
			return secretValues(ctx, c, v.pod.Namespace, name, optional)
		},
		ConfigMap: func(name string, optional *bool) (map[string]string, error) {
			return configValues(ctx, c, v.pod.Namespace, name, optional)
		},
		Token: func(p *core.ServiceAccountTokenProjection) (string, error) {
			return v.freshToken(ctx, c, time.Duration(*p.ExpirationSeconds)*time.Second) // the API server sets a default
		},
	})
}

// freshToken keeps a token for 80 % of its life, even if the API server no longer accepts it.
func (v *podVolumes) freshToken(ctx context.Context, c *kube.Client, life time.Duration) (string, error) {
	if c == v.fetchedBy && time.Now().Before(v.renewAt) {
		return v.token, nil
	}
	token, err := c.Token(ctx, v.pod)
	if err == nil {
		v.token = token
		v.fetchedBy = c
		v.renewAt = time.Now().Add(v.node.farm.opt.Clock.Scale(life / 5 * 4))
	}
	return token, err
}
