package node

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/sim/kube"
)

// noKata is what the kubelet reports when containerd lacks the handler.
const noKata = `Failed to create pod sandbox: rpc error: code = Unknown desc = ` +
	`unable to get OCI runtime for sandbox: no runtime for "kata" is configured`

// hasSandbox keeps a pod of Kata waiting unless the node has booted an image with the extension. A node gets its labels
// at once and a new image only with an upgrade, so the scheduler does not prevent that. Each server has /dev/kvm here.
func (k *kubelet) hasSandbox(ctx context.Context, c *kube.Client, p *core.Pod) (bool, error) {
	name := p.Spec.RuntimeClassName
	if name == nil || slices.Contains(k.node.disks.system().running.Extensions, "siderolabs/kata-containers") {
		return true, nil
	}
	class, err := kube.Read[struct{ Handler string }](ctx, c, "/apis/node.k8s.io/v1/runtimeclasses/"+*name)
	if err != nil {
		return false, ignore(err, apierrors.IsNotFound) // the other pods go on
	}
	if class.Handler != "kata" {
		return true, nil
	}
	return false, reportWaiting(ctx, c, p, "FailedCreatePodSandBox", noKata,
		core.ContainerStateWaiting{Reason: "ContainerCreating"})
}
