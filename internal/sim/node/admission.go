package node

import (
	"context"
	"fmt"
	"maps"
	"slices"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	podresource "k8s.io/component-helpers/resource"

	"bastide/internal/sim/kube"
)

// criticalPriority is the least priority for which a real kubelet evicts other pods. This one just admits such a pod.
const criticalPriority = 2_000_000_000

// admittedPods has the requests of the pods that a kubelet has admitted since it started.
type admittedPods map[types.UID]core.ResourceList

func holdsResources(p *core.Pod) bool {
	return p.DeletionTimestamp == nil && p.Status.Phase != core.PodSucceeded && p.Status.Phase != core.PodFailed
}

func (a admittedPods) keepOnly(pods []core.Pod) {
	maps.DeleteFunc(a, func(uid types.UID, _ core.ResourceList) bool {
		return !slices.ContainsFunc(pods, func(p core.Pod) bool { return p.UID == uid && holdsResources(&p) })
	})
}

// add admits a pod if its requests fit. Otherwise it returns the status with which a kubelet rejects it.
func (a admittedPods) add(p *core.Pod, allocatable core.ResourceList) *core.PodStatus {
	requests := podresource.PodRequests(p, podresource.PodResourcesOptions{})
	critical := p.Spec.Priority != nil && *p.Spec.Priority >= criticalPriority

	for _, name := range []core.ResourceName{core.ResourceCPU, core.ResourceMemory} {
		amount := func(list core.ResourceList) int64 {
			if name == core.ResourceCPU {
				return list.Cpu().MilliValue()
			}
			return list.Memory().Value()
		}
		var used int64
		for _, other := range a {
			used += amount(other)
		}

		if wanted := amount(requests); !critical && wanted > 0 && used+wanted > amount(allocatable) {
			return &core.PodStatus{Phase: core.PodFailed, QOSClass: p.Status.QOSClass, Reason: "OutOf" + string(name),
				Message: fmt.Sprintf("Pod was rejected: Node didn't have enough resource: %s, requested: %d, used: %d, "+
					"capacity: %d", name, wanted, used, amount(allocatable))}
		}
	}

	a[p.UID] = requests
	return nil
}

// rejects fails a pod that does not fit the machine, whatever the Node object says of its size.
func (k *kubelet) rejects(ctx context.Context, c *kube.Client, p *core.Pod) (bool, error) {
	_, mirror := p.Annotations[core.MirrorPodAnnotationKey]
	if mirror || !holdsResources(p) {
		delete(k.admitted, p.UID)
		return false, nil
	}
	if _, known := k.admitted[p.UID]; known {
		return false, nil
	}

	var machine core.NodeStatus
	k.fillCapacity(&machine)
	rejection := k.admitted.add(p, machine.Allocatable)
	if rejection == nil {
		return false, nil
	}

	k.endContainers(p.UID)
	p = p.DeepCopy()
	p.Status = *rejection
	_, err := c.Pods(p.Namespace).UpdateStatus(ctx, p)
	return true, ignore(err, isNotFound, apierrors.IsConflict)
}
