package talos

import (
	"context"
	"net/netip"
	"sync"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/cosi-project/runtime/pkg/safe"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"
	"github.com/siderolabs/talos/pkg/machinery/resources/cluster"
	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"
)

// answer is what a request gave.
type answer[T any] struct {
	value T
	err   error
}

func answerOf[T any](value T, err error) answer[T] { return answer[T]{value, err} }

// checked is what the checks need of a node.
type checked struct {
	version, schematic answer[string]
	texts              answer[texts]

	ephemeral  answer[*block.VolumeStatus]
	systemDisk answer[string]
	kubeletIPs answer[[]netip.Addr]
	members    answer[int]
}

func (s *session) readChecked(ctx context.Context) *checked {
	c := &checked{}
	var all sync.WaitGroup
	all.Go(func() { c.version = answerOf(s.version(ctx)) })
	all.Go(func() { c.schematic = answerOf(s.schematic(ctx)) })
	all.Go(func() { c.texts = answerOf(s.configurations(ctx)) })
	s.readBeyondSight(ctx, c)
	all.Wait()
	return c
}

// readBeyondSight reads the part that a look at a node does not have.
func (s *session) readBeyondSight(ctx context.Context, c *checked) {
	var all sync.WaitGroup
	all.Go(func() {
		c.ephemeral = answerOf(resourceOf[*block.VolumeStatus](ctx, s, constants.EphemeralPartitionLabel))
	})
	all.Go(func() { c.systemDisk = answerOf(s.systemDisk(ctx)) })
	all.Go(func() { c.kubeletIPs = answerOf(s.kubeletIPs(ctx)) })
	all.Go(func() {
		members, err := resourcesOf[*cluster.Member](ctx, s)
		c.members = answerOf(members.Len(), err)
	})
	all.Wait()
}

// systemDisk is the device path of the boot disk.
func (s *session) systemDisk(ctx context.Context) (string, error) {
	disk, err := resourceOf[*block.SystemDisk](ctx, s, block.SystemDiskID)
	if err != nil {
		return "", err
	}
	return disk.TypedSpec().DevPath, nil
}

func (s *session) kubeletIPs(ctx context.Context) ([]netip.Addr, error) {
	ips, err := read(ctx, s, func(ctx context.Context) (*k8s.NodeIP, error) {
		return safe.StateGet[*k8s.NodeIP](ctx, s.cosi, resource.NewMetadata(k8s.NamespaceName, k8s.NodeIPType, k8s.KubeletID,
			resource.VersionUndefined))
	})
	if err != nil {
		return nil, err
	}
	return ips.TypedSpec().Addresses, nil
}
