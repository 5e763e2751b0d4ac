package talos

import (
	"context"

	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"google.golang.org/grpc/codes"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/reach"
)

// image is one that Kubernetes runs from, and the namespace in which containerd keeps it.
type image struct {
	ref   string
	space common.ContainerdNamespace
}

// pull makes a node pull the image. Talos 1.12 has only the old call, and a Talos after 1.14 may have only the new one.
func (i image) pull(ctx context.Context, s *reach.Session) error {
	call, cancel := context.WithTimeout(ctx, s.Limits.Pull)
	defer cancel()

	_, err := s.Machine.ImagePull(call, &machine.ImagePullRequest{Namespace: i.space, Reference: i.ref})
	if reach.Code(err) != codes.Unimplemented {
		return s.Clean(err)
	}

	return pullInto(ctx, s, &common.ContainerdInstance{Driver: common.ContainerDriver_CRI, Namespace: i.space}, i.ref)
}

func imagesOf(p config.Provider) []image {
	out := []image{{p.K8sKubeletConfig().Image(), common.ContainerdNamespace_NS_SYSTEM}}
	if p.Machine().Type().IsControlPlane() {
		for _, ref := range []string{p.K8sAPIServerConfig().Image(), p.K8sControllerManagerConfig().Image(), p.K8sSchedulerConfig().Image()} {
			out = append(out, image{ref, common.ContainerdNamespace_NS_CRI})
		}
	}
	return out
}

const imageSources = "kubernetes.version, patches that name images, and the way to the registry"

// unpulled says that a node cannot pull an image.
type unpulled struct {
	ref  string
	told *outcome.Error
}

func (u *unpulled) Error() string { return u.told.Error() }

func (u *unpulled) Unwrap() error { return u.told }

// fetch makes a node pull its new images before anything changes. A kubelet whose image is
// missing stops for good, and an API server is down while its image is on the way.
func (c *Cluster) fetch(ctx context.Context, s *reach.Session, m *machineStep) error {
	old, err := configloader.NewFromBytes(m.runs)
	if err != nil {
		return c.Reach.Clean(err)
	}
	next, err := configloader.NewFromBytes(m.config.Bytes())
	if err != nil {
		return c.Reach.Clean(err)
	}
	known := map[image]bool{}
	for _, i := range imagesOf(old) {
		known[i] = true
	}
	for _, i := range imagesOf(next) {
		if known[i] {
			continue
		}
		c.Reach.Note(m.node.Name, "pulling "+i.ref)
		if err := i.pull(ctx, s); err != nil {
			return &unpulled{i.ref, outcome.Refuse(m.node.Name+" is not changed: it cannot pull "+i.ref, err.Error(),
				advice.Sayf("nothing was changed on it; check %s, then run `%s` again", imageSources, c.Reach.UpOrUpgrade()))}
		}
	}
	return nil
}
