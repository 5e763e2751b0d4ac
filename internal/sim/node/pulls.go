package node

import (
	"maps"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

// imagePull is a pod that waits only for its images.
type imagePull struct {
	pod         *core.Pod
	began, ends time.Time
}

// imagePulls run side by side, as Talos configures the kubelet.
type imagePulls map[types.UID]imagePull

// next returns the pod whose pull ends first, and a channel for that moment. Without pulls, the channel is nil.
func (all imagePulls) next() (*core.Pod, <-chan time.Time) {
	if len(all) == 0 {
		return nil, nil
	}
	first := slices.MinFunc(slices.Collect(maps.Values(all)), func(a, b imagePull) int { return a.ends.Compare(b.ends) })
	return first.pod, time.After(time.Until(first.ends))
}

// keepOnly drops the pulls of all other pods.
func (all imagePulls) keepOnly(pods []core.Pod) {
	maps.DeleteFunc(all, func(uid types.UID, _ imagePull) bool {
		return !slices.ContainsFunc(pods, func(p core.Pod) bool { return p.UID == uid })
	})
}
