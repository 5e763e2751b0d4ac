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

	"bastide/internal/talos/reach"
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
	texts              answer[reach.Texts]

	ephemeral  answer[*block.VolumeStatus]
	systemDisk answer[string]
	kubeletIPs answer[[]netip.Addr]
	members    answer[int]
}

func readChecked(ctx context.Context, s *reach.Session) *checked {
	c := &checked{}
	var all sync.WaitGroup
	all.Go(func() { c.version = answerOf(s.Version(ctx)) })
	all.Go(func() { c.schematic = answerOf(readSchematic(ctx, s)) })
	all.Go(func() { c.texts = answerOf(s.Configurations(ctx)) })
	readBeyondSight(ctx, s, c)
	all.Wait()
	return c
}

// readBeyondSight reads the part that a look at a node does not have.
func readBeyondSight(ctx context.Context, s *reach.Session, c *checked) {
	var all sync.WaitGroup
	all.Go(func() {
		c.ephemeral = answerOf(reach.ResourceOf[*block.VolumeStatus](ctx, s, constants.EphemeralPartitionLabel))
	})
	all.Go(func() { c.systemDisk = answerOf(systemDisk(ctx, s)) })
	all.Go(func() { c.kubeletIPs = answerOf(kubeletIPs(ctx, s)) })
	all.Go(func() {
		members, err := reach.ResourcesOf[*cluster.Member](ctx, s)
		c.members = answerOf(members.Len(), err)
	})
	all.Wait()
}

// systemDisk is the device path of the boot disk.
func systemDisk(ctx context.Context, s *reach.Session) (string, error) {
	disk, err := reach.ResourceOf[*block.SystemDisk](ctx, s, block.SystemDiskID)
	if err != nil {
		return "", err
	}
	return disk.TypedSpec().DevPath, nil
}

func kubeletIPs(ctx context.Context, s *reach.Session) ([]netip.Addr, error) {
	ips, err := reach.Read(ctx, s, func(ctx context.Context) (*k8s.NodeIP, error) {
		return safe.StateGet[*k8s.NodeIP](ctx, s.COSI, resource.NewMetadata(k8s.NamespaceName, k8s.NodeIPType, k8s.KubeletID,
			resource.VersionUndefined))
	})
	if err != nil {
		return nil, err
	}
	return ips.TypedSpec().Addresses, nil
}
